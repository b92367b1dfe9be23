package dev.muster.persistence.store;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Shortens the poll interval of a log while a reader that needs low latency keeps finding changes. Thread safe. */
public final class ClosePolling {
    private static final Duration INTERVAL = Duration.ofMillis(10);
    private static final long DURATION_NANOS = Duration.ofMillis(500).toNanos();

    private final LongSupplier nanoClock;
    private volatile long endNanos;

    public ClosePolling(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.endNanos = nanoClock.getAsLong();
    }

    public void extend() {
        endNanos = nanoClock.getAsLong() + DURATION_NANOS;
    }

    public Duration shorten(Duration usualInterval) {
        return nanoClock.getAsLong() - endNanos < 0 ? INTERVAL : usualInterval;
    }
}
