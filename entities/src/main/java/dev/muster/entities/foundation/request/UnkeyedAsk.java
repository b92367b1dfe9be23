package dev.muster.entities.foundation.request;

import java.util.Arrays;

/** Is added as a suppressed exception to the failure of an ask that had no idempotency key, and may have run. */
public final class UnkeyedAsk extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnkeyedAsk() {
        super("the request had no idempotency key, so a retry could apply it twice", null, false, false);
    }

    public static boolean marks(Throwable failure) {
        return Arrays.stream(failure.getSuppressed()).anyMatch(UnkeyedAsk.class::isInstance);
    }
}
