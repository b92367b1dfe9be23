package dev.muster.crdt;

/**
 * A handle on a replicated counter. Writes take effect locally at once and are replicated in the background; they never
 * wait for an actor or the network. The value wraps around when it overflows a {@code long}. Thread safe.
 *
 * <pre>{@code
 * CounterHandle visits = crdts.counters().get("visits");
 * visits.increment();
 * long total = visits.value();
 * }</pre>
 */
public interface CounterHandle extends ReplicatedNumber, Deletable {
    /** Adds one to the counter. */
    default void increment() {
        add(1);
    }

    /** Subtracts one from the counter. */
    default void decrement() {
        add(-1);
    }

    /**
     * Adds an amount, which may be negative. Adding zero has no effect and sends no message. Concurrent callers do not
     * block each other.
     */
    void add(long amount);

    /**
     * Resets the counter by undoing all additions that this node has observed. Concurrent resets undo each addition
     * only once, and concurrent additions on other nodes are kept.
     */
    void reset();
}
