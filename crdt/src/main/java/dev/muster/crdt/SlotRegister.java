package dev.muster.crdt;

import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.util.Optional;
import java.util.function.Consumer;

/** A register handle over its slot. */
record SlotRegister<T>(Slot slot, Element<T> element, Store store, Watching watching)
        implements RegisterHandle<T>, SlotHandle<Optional<T>> {
    @Override
    public void set(T value) {
        byte[] bytes = Store.requireElement(key(), element.encode().apply(value));
        store.write(slot.shard(), shard -> {
            LWWRegister register = LWWRegister.in(shard, slot.key());
            return register.written(store.timeOver(register.time()), store.replica(), bytes);
        });
    }

    @Override
    public Optional<T> value() {
        return LWWRegister.in(store.shard(slot.shard()), slot.key())
                .value()
                .map(bytes -> Watching.decoded(key(), element, bytes));
    }

    @Override
    public Optional<T> view() {
        return value();
    }

    @Override
    public Subscription subscribe(Consumer<Optional<T>> listener) {
        return watching.watch(slot, this::value, listener);
    }
}
