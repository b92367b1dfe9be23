package dev.muster.crdt;

import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.util.Set;
import java.util.function.Consumer;

/** A handle on a register with several values, over its slot. */
record SlotMultiRegister<T>(Slot slot, Element<T> element, Store store, Watching watching)
        implements MultiRegisterHandle<T>, SlotHandle<Set<T>> {
    @Override
    public void set(T value) {
        byte[] bytes = Store.requireElement(key(), element.encode().apply(value));
        store.write(slot.shard(), shard -> MVRegister.in(shard, slot.key()).written(store.replica(), bytes));
    }

    @Override
    public Set<T> values() {
        MVRegister register = MVRegister.in(store.shard(slot.shard()), slot.key());
        return Watching.allDecoded(key(), element, register::forEach);
    }

    @Override
    public Set<T> view() {
        return values();
    }

    @Override
    public Subscription subscribe(Consumer<Set<T>> listener) {
        return watching.watch(slot, this::values, listener);
    }
}
