package dev.muster.testkit.history;

/**
 * The guarantees against which {@link Checks#all(Transcript, Expectations)} checks a history. Start from
 * {@link #strict()} or {@link #eventual()}. If objects of the same kind have different guarantees, check each group
 * separately with {@link Transcript#only}.
 *
 * @param counters the consistency model of counters
 * @param sets the consistency model of sets
 * @param registers the consistency model of registers; the linearization search runs only if it is linearizable
 * @param delivery the delivery guarantee of messages; at most once by default
 * @param maxStates the maximum number of search states per register, at least 1 and 200,000 by default. Each takes
 *     about 100 bytes plus one bit per operation on the register. If the limit is exceeded, the verdict is unknown
 */
public record Expectations(
        Consistency counters, Consistency sets, Consistency registers, Delivery delivery, int maxStates) {
    private static final int DEFAULT_MAX_STATES = 200_000;

    /**
     * Creates the expectations.
     *
     * @throws IllegalArgumentException if {@code maxStates} is less than 1
     */
    public Expectations {
        if (maxStates < 1) {
            throw new IllegalArgumentException("maxStates must be 1 or more, was " + maxStates);
        }
    }

    /** Expects linearizable objects and at-most-once delivery. Use this for entities, which have a single owner. */
    public static Expectations strict() {
        return uniform(Consistency.LINEARIZABLE);
    }

    /**
     * Expects eventually consistent objects and at-most-once delivery. Use this for replicated data that clients read
     * from any replica.
     */
    public static Expectations eventual() {
        return uniform(Consistency.EVENTUAL);
    }

    private static Expectations uniform(Consistency consistency) {
        return new Expectations(consistency, consistency, consistency, Delivery.AT_MOST_ONCE, DEFAULT_MAX_STATES);
    }

    /** Returns a copy with the given consistency model for counters. */
    public Expectations withCounters(Consistency consistency) {
        return new Expectations(consistency, sets, registers, delivery, maxStates);
    }

    /** Returns a copy with the given consistency model for sets. */
    public Expectations withSets(Consistency consistency) {
        return new Expectations(counters, consistency, registers, delivery, maxStates);
    }

    /** Returns a copy with the given consistency model for registers. */
    public Expectations withRegisters(Consistency consistency) {
        return new Expectations(counters, sets, consistency, delivery, maxStates);
    }

    /** Returns a copy with the given delivery guarantee for messages. */
    public Expectations withDelivery(Delivery guarantee) {
        return new Expectations(counters, sets, registers, guarantee, maxStates);
    }

    /** Returns a copy with the given limit on search states per register. */
    public Expectations withMaxStates(int states) {
        return new Expectations(counters, sets, registers, delivery, states);
    }
}
