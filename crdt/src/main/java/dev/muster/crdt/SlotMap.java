package dev.muster.crdt;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Deletion;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;

/** A map handle over its slot; its values are those below its key. */
record SlotMap(Slot slot, Store store, Watching watching) implements MapHandle, StoreValues, SlotHandle<Set<String>> {
    @Override
    public Set<String> fields() {
        Set<String> fields = new LinkedHashSet<>();
        now().forEachField(fields::add);
        return Collections.unmodifiableSet(fields);
    }

    @Override
    public boolean contains(String field) {
        return now().contains(field);
    }

    @Override
    public void remove(String field) {
        store.delete(slot.shard(), shard -> Deletion.ofField(shard, slot.key(), field));
    }

    @Override
    public Set<String> view() {
        return fields();
    }

    @Override
    public Subscription subscribe(Consumer<Set<String>> listener) {
        return watching.watch(slot, this::fields, listener);
    }

    @Override
    public Key map() {
        return slot.key();
    }

    private AWMap now() {
        return new AWMap(store.shard(slot.shard()), slot.key());
    }
}
