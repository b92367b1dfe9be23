package dev.muster.runtime.web;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Who may receive one {@link ServerSentEvents}.
 *
 * @param isDeclared whether there is a check, or the stream has been declared public
 * @param beforeOpening the checks that no server has run yet; null if there are none
 * @param whileOpen all checks; null if there are none
 */
record StreamAccess(
        boolean isDeclared,
        @Nullable BooleanSupplier beforeOpening,
        @Nullable AccessCheck whileOpen,
        Duration interval) {
    static final StreamAccess UNDECLARED = new StreamAccess(false, null, null, AccessCheck.DEFAULT_INTERVAL);

    /** Never removes a check. */
    StreamAccess asPublic() {
        return new StreamAccess(true, beforeOpening, whileOpen, interval);
    }

    StreamAccess withCheck(BooleanSupplier check) {
        BooleanSupplier earlier = beforeOpening;
        return new StreamAccess(
                true,
                earlier == null ? check : () -> earlier.getAsBoolean() && check.getAsBoolean(),
                withPassedCheck(AccessCheck.of(check)).whileOpen,
                interval);
    }

    /** Adds a check that the request has already passed. */
    StreamAccess withPassedCheck(AccessCheck check) {
        return new StreamAccess(true, beforeOpening, whileOpen == null ? check : whileOpen.and(check), interval);
    }

    StreamAccess withInterval(Duration newInterval) {
        return new StreamAccess(isDeclared, beforeOpening, whileOpen, newInterval);
    }

    /** Throws {@link HttpProblem} if the client is refused. May block. */
    void requireAllowed() {
        if (!isDeclared) {
            throw new IllegalStateException("a stream can outlast its client's access, so it needs an access check;"
                    + " call withAccessCheck(...) or withPublicAccess() on the ServerSentEvents, or, for a watch of"
                    + " the HTTP API, api.checkWatches(...)");
        } else if (beforeOpening != null && !beforeOpening.getAsBoolean()) {
            throw AccessCheck.refusal();
        }
    }
}
