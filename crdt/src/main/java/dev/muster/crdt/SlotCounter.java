package dev.muster.crdt;

import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;

/** A counter handle over its slot. */
record SlotCounter(CounterSlot slot, Store store, Watching watching) implements CounterHandle, NumberHandle {
    @Override
    public void add(long amount) {
        slot.add(amount);
    }

    @Override
    public void reset() {
        store.reset(slot);
    }

    @Override
    public long value() {
        return slot.value();
    }
}
