package dev.muster.sharding.ledger;

import dev.muster.sharding.testkit.simulation.RoutedNode;
import java.util.List;

/** One run of a handler. An event names the run that has returned it, so the store shows whose result has committed. */
final class HandlerRun {
    /** The state of an account that is new or has been erased. Any other state is the position of a run. */
    static final int INITIAL_STATE = -1;

    /** The position among the runs of all handlers. */
    final int position;

    final LedgerEntry entry;
    final Instance instance;
    final long nanos;
    /** What the handler has taken out of the entity's fields, in order to store it. */
    List<LedgerEntry> batch = List.of();

    int stateSeen = INITIAL_STATE;
    /** Whether it has returned an event that only the new release has. That leaves the state as it is. */
    boolean hasNewEvent;

    boolean isCommitted;
    boolean hasThrown;
    /** Whether it has returned a write that a serving release could not read. */
    boolean isUnreadable;

    boolean hasUnclearWrite;

    /** One object of an entity's class. */
    static final class Instance {
        final RoutedNode node;
        long lastRunNanos;
        long replacedNanos = Long.MAX_VALUE;
        /** Whether its shard has stopped before the entity had another instance. */
        boolean isShardStopped;

        Instance(RoutedNode node) {
            this.node = node;
        }
    }

    HandlerRun(int position, LedgerEntry entry, Instance instance, long nanos) {
        this.position = position;
        this.entry = entry;
        this.instance = instance;
        this.nanos = nanos;
    }

    @Override
    public String toString() {
        return entry + " at " + nanos / 1_000_000 + " ms on " + instance.node;
    }
}
