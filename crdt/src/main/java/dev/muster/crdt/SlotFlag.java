package dev.muster.crdt;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.util.function.Consumer;

/** A flag handle over its slot. */
record SlotFlag(Slot slot, Store store, Watching watching) implements FlagHandle, SlotHandle<Boolean> {
    @Override
    public void enable() {
        store.write(slot.shard(), shard -> in(shard).enabled(store.replica()));
    }

    @Override
    public void disable() {
        store.write(slot.shard(), shard -> in(shard).disabled(store.replica()));
    }

    @Override
    public boolean isEnabled() {
        return in(store.shard(slot.shard())).isEnabled();
    }

    @Override
    public Boolean view() {
        return isEnabled();
    }

    @Override
    public Subscription subscribe(Consumer<Boolean> listener) {
        return watching.watch(slot, this::isEnabled, listener);
    }

    private Flag in(Shard shard) {
        return slot.key().type() == Key.Type.FLAG ? EWFlag.in(shard, slot.key()) : DWFlag.in(shard, slot.key());
    }
}
