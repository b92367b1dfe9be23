package dev.muster.membership.lease;

/**
 * Notices that the machine was suspended, or saved and restored: its monotonic clock stands still meanwhile, its wall clock does not. A wall clock
 * that is set forward looks the same. Not thread safe.
 */
final class SuspendDetector {
    /** What clocks may be corrected by at once; a shorter sleep is covered by the guard of a lease. */
    private static final long TOLERANCE_NANOS = 100_000_000L;

    /** Two clocks can not be read at one instant; if that took longer, they are compared the next time. */
    private static final long MAX_CLOCK_READ_NANOS = 10_000_000L;

    private static final long NANOS_PER_MILLI = 1_000_000L;

    private long wallClockOffsetNanos;

    SuspendDetector(long monotonicNanos, long wallMillis) {
        this.wallClockOffsetNanos = wallMillis * NANOS_PER_MILLI - monotonicNanos;
    }

    /**
     * Whether that has happened since the last call.
     *
     * @param beforeNanos the monotonic clock before the wall clock was read
     * @param wallMillis the wall clock
     * @param afterNanos the monotonic clock after that
     */
    boolean wasSuspended(long beforeNanos, long wallMillis, long afterNanos) {
        if (afterNanos - beforeNanos > MAX_CLOCK_READ_NANOS) {
            return false;
        }
        long previousOffsetNanos = wallClockOffsetNanos;
        wallClockOffsetNanos = wallMillis * NANOS_PER_MILLI - afterNanos;
        return wallClockOffsetNanos - previousOffsetNanos > TOLERANCE_NANOS;
    }
}
