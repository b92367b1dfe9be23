package dev.muster.spring.sse;

import static dev.muster.spring.sse.SessionIdentity.SECURITY_CONTEXT;
import static java.util.concurrent.CompletableFuture.completedStage;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.lang.reflect.Method;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Checks a servlet session without extending it. Expiry is left to the container: Tomcat counts the end of a response as activity, so ending a stream any earlier would revive its session.
 */
final class ServletSessions {
    /** The name of Spring Session's interface, and of the request attribute that contains its instance. */
    static final String REPOSITORY = "org.springframework.session.SessionRepository";

    private ServletSessions() {}

    /** Returns a check that the request's session is unchanged, or null if it has none. */
    static @Nullable Callable<CompletionStage<Boolean>> checkOf(HttpServletRequest request) {
        HttpSession session = request.getSession(false);
        if (session == null) {
            return null;
        }
        SessionIdentity original = identify(session);
        Object repository = request.getAttribute(REPOSITORY);
        return () -> completedStage(original != null
                && original.equals(repository == null ? identify(session) : load(repository, original.id())));
    }

    private static @Nullable SessionIdentity identify(HttpSession session) {
        try {
            return SessionIdentity.of(session.getId(), session.getAttribute(SECURITY_CONTEXT));
        } catch (IllegalStateException invalidated) {
            return null;
        }
    }

    /** Spring Session gives each request a copy, which does not show a later sign-out. */
    private static @Nullable SessionIdentity load(Object repository, String id) throws ReflectiveOperationException {
        Method find = Class.forName(REPOSITORY, false, repository.getClass().getClassLoader())
                .getMethod("findById", String.class);
        Method getAttribute = find.getReturnType().getMethod("getAttribute", String.class);
        Object stored = find.invoke(repository, id);
        return stored == null ? null : SessionIdentity.of(id, getAttribute.invoke(stored, SECURITY_CONTEXT));
    }
}
