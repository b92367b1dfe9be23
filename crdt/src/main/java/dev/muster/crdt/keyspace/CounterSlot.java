package dev.muster.crdt.keyspace;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * A counter in use. Additions go to a striped sum and become a write of the shard only when they are flushed, so that threads that
 * count do not wait for each other.
 */
public final class CounterSlot extends KeySlot {
    private final long replica;
    private final Consumer<CounterSlot> dirtyQueue;
    private final LongAdder localSum = new LongAdder();
    private volatile boolean isDirty;

    /** As much of the sum as is in the shard; guarded by the shard's lock. */
    private long flushedSum;

    /** The value in the shard without that. */
    private volatile long baseValue;

    public CounterSlot(Key key, Set<KeySlot> watchedSlots, long replica, Consumer<CounterSlot> dirtyQueue) {
        super(key, watchedSlots);
        this.replica = replica;
        this.dirtyQueue = dirtyQueue;
    }

    public void add(long amount) {
        if (amount != 0) {
            localSum.add(amount);
            if (!isDirty) {
                markDirty();
            }
            signalListeners();
        }
    }

    /** Only what is queued is seen to be dirty, so that whoever does not queue it can rely on the next flush. */
    private synchronized void markDirty() {
        if (!isDirty) {
            dirtyQueue.accept(this);
            isDirty = true;
        }
    }

    private synchronized void markClean() {
        isDirty = false;
    }

    /** Whether something was added that may not be in the shard yet. */
    boolean isDirty() {
        return isDirty;
    }

    public long value() {
        return baseValue + localSum.sum();
    }

    /** The delta of what was added since the last time. Called under the shard's lock. */
    Delta drainToDelta(Shard shard) {
        markClean();
        long sum = localSum.sum();
        if (sum == flushedSum) {
            return Delta.EMPTY;
        }
        PNCounter counter = PNCounter.in(shard, key());
        Delta delta = counter.totalled(replica, counter.total(replica) - flushedSum + sum);
        flushedSum = sum;
        return delta;
    }

    @Override
    void onShardUpdated(Shard shard) {
        baseValue = PNCounter.in(shard, key()).value() - flushedSum;
    }
}
