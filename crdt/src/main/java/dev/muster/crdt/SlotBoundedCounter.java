package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A handle on a bounded counter, over its slot. */
record SlotBoundedCounter(Slot slot, Store store, Watching watching, Taking taking)
        implements BoundedCounterHandle, NumberHandle {
    /** Takes an amount for which this node has to ask others. */
    @FunctionalInterface
    interface Taking {
        CompletionStage<Boolean> take(Slot slot, long amount, Duration timeout);
    }

    @Override
    public void add(long amount) {
        store.write(slot.shard(), shard -> BoundedCounter.in(shard, slot.key()).added(store.replica(), amount));
    }

    @Override
    public CompletionStage<Boolean> take(long amount, Duration timeout) {
        boolean[] isTaken = {false};
        store.write(slot.shard(), shard -> {
            Delta delta = BoundedCounter.in(shard, slot.key()).removed(store.replica(), amount);
            isTaken[0] = !delta.isEmpty();
            return delta;
        });
        return isTaken[0] ? CompletableFuture.completedFuture(true) : taking.take(slot, amount, timeout);
    }

    @Override
    public long reclaim() {
        long[] rights = {0};
        store.write(slot.shard(), shard -> {
            BoundedCounter counter = BoundedCounter.in(shard, slot.key());
            rights[0] = store.departed().stream().mapToLong(counter::rights).sum();
            return counter.released(store.replica(), store.departed());
        });
        return rights[0];
    }

    @Override
    public long value() {
        return now().value();
    }

    @Override
    public long rights() {
        return now().rights(store.replica());
    }

    private BoundedCounter now() {
        return BoundedCounter.in(store.shard(slot.shard()), slot.key());
    }
}
