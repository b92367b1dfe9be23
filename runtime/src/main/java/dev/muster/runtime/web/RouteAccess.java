package dev.muster.runtime.web;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Who may use the routes that are added through one view of {@link Routes}. */
record RouteAccess(boolean needsToken, @Nullable Predicate<WebRequest> check, boolean isPublic) {
    static final RouteAccess UNDECLARED = new RouteAccess(false, null, false);

    RouteAccess withToken() {
        return new RouteAccess(true, check, isPublic);
    }

    RouteAccess withCheck(Predicate<WebRequest> added) {
        return new RouteAccess(needsToken, check == null ? added : check.and(added), isPublic);
    }

    /** Never removes a check. */
    RouteAccess asPublic() {
        return new RouteAccess(needsToken, check, true);
    }

    boolean isDeclared() {
        return needsToken || check != null || isPublic;
    }

    /** Throws {@link HttpProblem} if the check refuses the request. May block. */
    void requireAllowed(WebRequest request) {
        if (check != null && !check.test(request)) {
            throw AccessCheck.refusal();
        }
    }

    /** Returns the check for an open stream, or null if there is none. {@link OpenStreams} checks the token. */
    @Nullable
    AccessCheck checkOf(WebRequest request) {
        Predicate<WebRequest> isAllowed = check;
        return isAllowed == null ? null : AccessCheck.of(() -> isAllowed.test(request));
    }
}
