package dev.muster.faults;

/**
 * Some messages are held back, so that those behind them overtake.
 *
 * @param probability that a message is, 0 to below 1
 * @param byNanos how long it is held, beside its delay; at least 0, below 2 to the 60th
 */
public record Reordering(double probability, long byNanos) {
    /** None is held back. */
    public static final Reordering NONE = new Reordering(0, 0);

    /** Checks both. */
    public Reordering {
        requireProbability("reordering", probability);
        if (byNanos < 0 || byNanos >= 1L << 60) {
            throw new IllegalArgumentException("byNanos must be at least 0 and below 2^60, was " + byNanos);
        }
    }

    /** Here and not in {@link LinkFaults}, whose constants need those of this class: neither may wait for the other to be initialized. */
    static void requireProbability(String name, double value) {
        if (!(value >= 0 && value < 1)) {
            throw new IllegalArgumentException(name + " must be at least 0 and below 1, was " + value);
        }
    }
}
