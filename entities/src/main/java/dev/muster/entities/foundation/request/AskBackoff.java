package dev.muster.entities.foundation.request;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** Computes the exponential backoff, with jitter, before a request is resent. */
@Pure
final class AskBackoff {
    /** Indicates that too little time remains for another attempt and its reply. */
    static final long NO_RETRY = -1;

    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(50), Duration.ofSeconds(1));

    private AskBackoff() {}

    /**
     * Returns the delay before the next attempt, or {@link #NO_RETRY}.
     *
     * @param failureCount the number of failed attempts so far
     * @param remainingNanos the time until the ask's deadline
     * @param jitter a random number from 0 to 1, so that requests that were rejected together are not retried together
     */
    static long delayNanos(int failureCount, long remainingNanos, double jitter) {
        if (remainingNanos < 2 * BACKOFF.minNanos()) {
            return NO_RETRY;
        }
        return Math.min(BACKOFF.jitteredNanos(failureCount, jitter), remainingNanos / 2);
    }
}
