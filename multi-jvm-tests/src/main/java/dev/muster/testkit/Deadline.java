package dev.muster.testkit;

import java.time.Duration;
import java.util.Locale;

/**
 * The deadline of a wait. It is extended by the time for which the host stalled, because the nodes could make no
 * progress during that time. Reads no clock.
 *
 * @param beginNanos the time at which the wait began
 * @param timeout the length of the wait on a host that does not stall
 */
record Deadline(long beginNanos, Duration timeout) {
    private static final long MIN_REPORTED_STALL_MILLIS = 100;

    /** Returns whether the deadline has passed, given the total stall time since the wait began. */
    boolean isExpired(long nowNanos, Duration stall) {
        return nowNanos - beginNanos - stall.toNanos() >= timeout.toNanos();
    }

    /** Formats the timeout, such as {@code 20.0 s} or {@code 20.0 s plus 1.2 s in which the host stalled}. */
    String describe(Duration stall) {
        String timeoutText = timeout.toMillis() / 1000.0 + " s";
        return stall.toMillis() < MIN_REPORTED_STALL_MILLIS
                ? timeoutText
                : String.format(
                        Locale.ROOT, "%s plus %.1f s in which the host stalled", timeoutText, stall.toMillis() / 1e3);
    }
}
