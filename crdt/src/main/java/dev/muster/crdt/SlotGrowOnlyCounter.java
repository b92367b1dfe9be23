package dev.muster.crdt;

import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;

/** A handle on a counter that only goes up, over its slot. */
record SlotGrowOnlyCounter(CounterSlot slot, Store store, Watching watching)
        implements GrowOnlyCounterHandle, NumberHandle {
    @Override
    public void add(long amount) {
        if (amount < 0) {
            throw new IllegalArgumentException("amount must not be negative, was " + amount);
        }
        slot.add(amount);
    }

    @Override
    public long value() {
        return slot.value();
    }
}
