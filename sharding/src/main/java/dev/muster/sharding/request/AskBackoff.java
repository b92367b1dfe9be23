package dev.muster.sharding.request;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** When a request is sent again that its owner could not carry out yet: soon at first, then ever less often. */
@Pure
final class AskBackoff {
    /** There is no time for another one, which is to be answered, too. */
    static final long NO_RETRY = -1;

    private static final long MIN_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();
    private static final long MAX_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MAX_DOUBLINGS = 10;

    private AskBackoff() {}

    /**
     * How long to wait, or {@link #NO_RETRY}.
     *
     * @param failureCount how often it has been refused
     * @param remainingNanos how much time there is for an answer
     * @param jitter from 0 to 1, so that those who were refused together do not come back together
     */
    static long delayNanos(int failureCount, long remainingNanos, double jitter) {
        if (remainingNanos < 2 * MIN_BACKOFF_NANOS) {
            return NO_RETRY;
        }
        long backoffNanos = Math.min(MAX_BACKOFF_NANOS, MIN_BACKOFF_NANOS << Math.min(failureCount - 1, MAX_DOUBLINGS));
        return Math.min((long) (backoffNanos * (0.75 + jitter / 2)), remainingNanos / 2);
    }
}
