package dev.muster.sharding.foundation.request;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** Computes the exponential backoff, with jitter, before a request is resent. */
@Pure
final class AskBackoff {
    /** Indicates that too little time remains for another attempt and its reply. */
    static final long NO_RETRY = -1;

    private static final long MIN_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();
    private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MAX_DOUBLINGS = 10;

    private AskBackoff() {}

    /**
     * Returns the delay before the next attempt, or {@link #NO_RETRY}.
     *
     * @param failureCount the number of failed attempts so far
     * @param remainingNanos the time until the ask's deadline
     * @param jitter a random number from 0 to 1, so that requests that were rejected together are not retried together
     */
    static long delayNanos(int failureCount, long remainingNanos, double jitter) {
        if (remainingNanos < 2 * MIN_BACKOFF_NANOS) {
            return NO_RETRY;
        }
        long backoffNanos = Math.min(MAX_BACKOFF_NANOS, MIN_BACKOFF_NANOS << Math.min(failureCount - 1, MAX_DOUBLINGS));
        return Math.min((long) (backoffNanos * (0.75 + jitter / 2)), remainingNanos / 2);
    }
}
