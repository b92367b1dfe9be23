package dev.muster.faults;

import dev.muster.faults.marker.Internal;

/**
 * The capacity of one direction between two nodes. Messages wait in a queue, and a message that finds the queue full is
 * dropped.
 *
 * @param bytesPerSecond the rate, at least 1; {@link Long#MAX_VALUE} means unlimited
 * @param queueBytes the capacity of the queue in bytes, at least 1
 */
public record Bandwidth(long bytesPerSecond, long queueBytes) {
    /** No bandwidth limit. */
    public static final Bandwidth UNLIMITED = new Bandwidth(Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if a value is less than 1
     */
    public Bandwidth {
        if (bytesPerSecond < 1 || queueBytes < 1) {
            throw new IllegalArgumentException(
                    "bytesPerSecond and queueBytes must be at least 1, were " + bytesPerSecond + " and " + queueBytes);
        }
    }

    /** Returns whether the rate is limited. */
    @Internal
    public boolean isLimited() {
        return bytesPerSecond != Long.MAX_VALUE;
    }

    /** Returns the time in nanoseconds that it takes to transmit {@code bytes} at this rate. */
    @Internal
    public long nanosFor(long bytes) {
        return (long) (bytes * 1e9 / bytesPerSecond);
    }
}
