package dev.muster.crdt;

import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.util.Set;
import java.util.function.Consumer;

/** A set handle over its slot. */
record SlotSet<T>(Slot slot, Element<T> element, Store store, Watching watching)
        implements SetHandle<T>, GrowOnlySetHandle<T>, SlotHandle<Set<T>> {
    @Override
    public void add(T value) {
        byte[] bytes = encoded(value);
        store.write(slot.shard(), shard -> in(shard).added(store.replica(), bytes));
    }

    @Override
    public void remove(T value) {
        byte[] bytes = encoded(value);
        store.write(slot.shard(), shard -> in(shard).removed(store.replica(), bytes));
    }

    @Override
    public boolean contains(T value) {
        return now().contains(encoded(value));
    }

    @Override
    public int size() {
        return now().size();
    }

    @Override
    public Set<T> values() {
        return Watching.allDecoded(key(), element, now()::forEach);
    }

    @Override
    public Set<T> view() {
        return values();
    }

    @Override
    public Subscription subscribe(Consumer<Set<T>> listener) {
        return watching.watch(slot, this::values, listener);
    }

    private ElementSet now() {
        return in(store.shard(slot.shard()));
    }

    private ElementSet in(Shard shard) {
        return switch (slot.key().type()) {
            case SET -> AWSet.in(shard, slot.key());
            case REMOVE_WINS_SET -> RWSet.in(shard, slot.key());
            case GROW_ONLY_SET -> GSet.in(shard, slot.key());
            case COUNTER,
                    GROW_ONLY_COUNTER,
                    BOUNDED_COUNTER,
                    REGISTER,
                    MULTI_REGISTER,
                    FLAG,
                    DISABLE_WINS_FLAG,
                    MAP,
                    PRESENCE -> throw new AssertionError(slot.key() + " is no set");
        };
    }

    private byte[] encoded(T value) {
        return Store.requireElement(key(), element.encode().apply(value));
    }
}
