package dev.muster.membership.nodelease;

/**
 * Detects that the machine was suspended, or saved and restored. The monotonic clock stops during a suspension while
 * the wall clock keeps running, so the offset between them grows. A wall clock that is set forward has the same effect.
 * Not thread safe.
 */
public final class SuspendDetector {
    /** The largest jump that is treated as a clock correction. The lease guard covers a shorter suspension. */
    private static final long TOLERANCE_NANOS = 100_000_000L;

    /**
     * The two clocks cannot be read atomically. If reading them takes longer than this, the comparison is left to the
     * next call.
     */
    private static final long MAX_CLOCK_READ_NANOS = 10_000_000L;

    private static final long NANOS_PER_MILLI = 1_000_000L;

    private long wallClockOffsetNanos;

    public SuspendDetector(long monotonicNanos, long wallMillis) {
        this.wallClockOffsetNanos = wallMillis * NANOS_PER_MILLI - monotonicNanos;
    }

    /**
     * Returns whether the machine was suspended since the last comparison.
     *
     * @param beforeNanos the monotonic clock just before the wall clock was read
     * @param wallMillis the wall clock
     * @param afterNanos the monotonic clock just after the wall clock was read
     */
    public boolean wasSuspended(long beforeNanos, long wallMillis, long afterNanos) {
        if (afterNanos - beforeNanos > MAX_CLOCK_READ_NANOS) {
            return false;
        }
        long previousOffsetNanos = wallClockOffsetNanos;
        wallClockOffsetNanos = wallMillis * NANOS_PER_MILLI - afterNanos;
        return wallClockOffsetNanos - previousOffsetNanos > TOLERANCE_NANOS;
    }
}
