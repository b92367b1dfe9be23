package dev.muster.faults;

/**
 * Describes a node that runs only in short time slices, as under a CPU quota or on an overloaded host. Its messages and
 * timers wait for the next slice, while the other nodes run normally.
 *
 * @param sliceNanos the length of a slice, at least 1
 * @param leastGapNanos the minimum gap between two slices, at least 0
 * @param mostGapNanos the maximum gap between two slices; gaps are uniformly distributed
 * @param costNanos the time to handle one message or timer, from 0 to {@code sliceNanos}; an event that does not fit
 *     into the rest of a slice waits for the next
 * @param inboxCapacity the maximum number of pending messages, at least 1; further messages are dropped
 * @param order the order in which pending messages and timers are handled
 */
public record Slowness(
        long sliceNanos, long leastGapNanos, long mostGapNanos, long costNanos, int inboxCapacity, DrainOrder order) {
    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public Slowness {
        if (sliceNanos < 1 || costNanos < 0 || costNanos > sliceNanos) {
            throw new IllegalArgumentException(
                    "sliceNanos must be at least 1 and costNanos between 0 and sliceNanos, were " + sliceNanos + " and "
                            + costNanos);
        }
        if (leastGapNanos < 0 || mostGapNanos < leastGapNanos || mostGapNanos >= 1L << 61) {
            throw new IllegalArgumentException(
                    "gaps must be ordered and at least 0, were " + leastGapNanos + " and " + mostGapNanos);
        }
        if (inboxCapacity < 1) {
            throw new IllegalArgumentException("inboxCapacity must be at least 1, was " + inboxCapacity);
        }
    }

    /**
     * Returns the default: slices of 10 ms with gaps of 200 to 2000 ms, 0.1 ms per event, an inbox of 1024 messages and
     * {@link DrainOrder#BY_TIME}.
     */
    public static Slowness starved() {
        return new Slowness(10_000_000, 200_000_000, 2_000_000_000, 100_000, 1024, DrainOrder.BY_TIME);
    }

    /** Returns a copy with the given range of gaps between slices. */
    public Slowness withGap(long minGapNanos, long maxGapNanos) {
        return new Slowness(sliceNanos, minGapNanos, maxGapNanos, costNanos, inboxCapacity, order);
    }

    /** Returns a copy with the given drain order. */
    public Slowness withOrder(DrainOrder next) {
        return new Slowness(sliceNanos, leastGapNanos, mostGapNanos, costNanos, inboxCapacity, next);
    }
}
