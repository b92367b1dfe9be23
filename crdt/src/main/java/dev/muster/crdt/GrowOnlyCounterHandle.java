package dev.muster.crdt;

/**
 * A handle on a replicated counter that only increases. Successive reads on one node never return a smaller value
 * unless the counter is deleted. Writes take effect locally at once and are replicated in the background. Thread safe.
 */
public interface GrowOnlyCounterHandle extends ReplicatedNumber, Deletable {
    /** Adds one to the counter. */
    default void increment() {
        add(1);
    }

    /**
     * Adds an amount. Adding zero has no effect and sends no message. Concurrent callers do not block each other.
     *
     * @throws IllegalArgumentException if the amount is negative
     */
    void add(long amount);
}
