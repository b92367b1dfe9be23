package dev.muster.spring.sse;

import org.jspecify.annotations.Nullable;

/** The parts of a session that must not change while one of its streams is open. */
record SessionIdentity(String id, @Nullable String user) {
    /** The session attribute in which Spring Security stores the user, on both web stacks. */
    static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";

    static SessionIdentity of(String id, @Nullable Object securityContext) {
        return new SessionIdentity(id, SignedInUsers.nameIn(securityContext));
    }
}
