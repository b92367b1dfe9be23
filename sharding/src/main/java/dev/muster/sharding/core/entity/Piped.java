package dev.muster.sharding.core.entity;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * The mailbox message for a completed pipe: where it was started, the request that it produced, and its trace
 * context. The simple name of this class is a documented metric and span label, so it must not change.
 */
record Piped(NodePipeSink sink, Supplier<Object> request, String trace, boolean hasAwaitedResend) {
    /** Returns whether the result must be dropped; see {@link PipeValidity}. */
    boolean isObsolete() {
        return sink.validity().isObsolete(sink.instanceNumber(), sink.resendInterval() != null);
    }

    /** Postpones a result whose parked request may be about to start the work again, and returns whether it did. */
    boolean tryAwaitResend() {
        Duration interval = sink.resendInterval();
        if (interval == null || hasAwaitedResend || !sink.isInstanceStopped()) {
            return false;
        }
        sink.mailbox().tellAfter(interval, new Piped(sink, request, trace, true));
        return true;
    }
}
