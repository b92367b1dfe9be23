package dev.muster.membership.threads;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Compares the wall clock with the time that it would show if it had never jumped. That time starts from the wall clock of
 * the node's start, which the join compares with those of the members. Thread safe.
 */
public final class SteadyClock implements ClockRange {
    /** A smaller difference is ignored, so that both times are equal on a healthy machine. */
    private static final long TOLERANCE_MILLIS = 2000;

    private final LongSupplier wallMillis;
    private final LongSupplier nanos;
    private final long startMillis;
    private final long startNanos;

    public SteadyClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.startMillis = wallMillis.getAsLong();
        this.startNanos = nanos.getAsLong();
    }

    @Override
    public long earliestMillis() {
        long wall = wallMillis.getAsLong();
        return Math.min(wall, withoutJumps(wall));
    }

    @Override
    public long latestMillis() {
        long wall = wallMillis.getAsLong();
        return Math.max(wall, withoutJumps(wall));
    }

    private long withoutJumps(long wall) {
        long steady = startMillis + TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
        return Math.abs(wall - steady) <= TOLERANCE_MILLIS ? wall : steady;
    }
}
