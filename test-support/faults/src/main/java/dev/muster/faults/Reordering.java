package dev.muster.faults;

import dev.muster.faults.link.Chance;

/**
 * A fault that holds some messages back, so that later messages overtake them.
 *
 * @param probability the probability that a message is held back, at least 0 and below 1
 * @param byNanos the time for which it is held in addition to its delay, at least 0 and below 2<sup>60</sup>
 */
public record Reordering(double probability, long byNanos) {
    /** No reordering. */
    public static final Reordering NONE = new Reordering(0, 0);

    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public Reordering {
        Chance.requireProbability("reordering", probability);
        if (byNanos < 0 || byNanos >= 1L << 60) {
            throw new IllegalArgumentException("byNanos must be at least 0 and below 2^60, was " + byNanos);
        }
    }
}
