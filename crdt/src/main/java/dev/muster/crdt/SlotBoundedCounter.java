package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.HeldStage;
import dev.muster.crdt.keyspace.HeldWrites;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.HeldEffects;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Implements {@link BoundedCounterHandle} on top of the local store. */
record SlotBoundedCounter(KeySlot slot, CrdtStore store, HandleContext handleContext, RemoteTaker remoteTaker)
        implements BoundedCounterHandle, SlotNumberHandle {
    /** Takes an amount for which this node must first request rights from other members. */
    @FunctionalInterface
    interface RemoteTaker {
        CompletionStage<Boolean> take(KeySlot slot, long amount, Duration timeout);
    }

    @Override
    public void add(long amount) {
        store.update(
                slot.shardNumber(),
                shard -> BoundedCounter.in(shard, slot.key()).added(store.replica(), amount));
    }

    @Override
    public CompletionStage<Boolean> take(long amount, Duration timeout) {
        HeldWrites held = HeldWrites.forNewWrite(store);
        if (held != null) {
            held.preview(
                    slot.shardNumber(),
                    shard -> BoundedCounter.in(shard, slot.key()).removed(store.replica(), amount));
        }
        return HeldStage.after(
                HeldEffects.ifAny(), handleContext, "take(...)", timeout, () -> takeNow(amount, timeout));
    }

    private CompletionStage<Boolean> takeNow(long amount, Duration timeout) {
        boolean[] isTaken = {false};
        store.update(slot.shardNumber(), shard -> {
            Delta delta = BoundedCounter.in(shard, slot.key()).removed(store.replica(), amount);
            isTaken[0] = !delta.isEmpty();
            return delta;
        });
        return isTaken[0] ? ContextualFuture.completed(true) : remoteTaker.take(slot, amount, timeout);
    }

    @Override
    public long reclaim() {
        long[] rights = {0};
        store.update(slot.shardNumber(), shard -> {
            BoundedCounter counter = BoundedCounter.in(shard, slot.key());
            rights[0] = store.settledReplicaIds().stream()
                    .mapToLong(counter::rights)
                    .sum();
            return counter.released(store.replica(), store.settledReplicaIds());
        });
        return rights[0];
    }

    @Override
    public long value() {
        return currentCounter().value();
    }

    @Override
    public long rights() {
        return currentCounter().rights(store.replica());
    }

    private BoundedCounter currentCounter() {
        return BoundedCounter.in(store.visibleShard(slot.shardNumber()), slot.key());
    }
}
