package dev.muster.crdt.keyspace;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The slot of a counter. Additions accumulate in a {@link LongAdder} and are written to the shard only on a flush, so
 * concurrent callers do not contend.
 */
public final class CounterSlot extends KeySlot {
    private final long replica;
    private final WriteGate gate;
    private final Consumer<CounterSlot> dirtyQueue;
    private final LongAdder localSum = new LongAdder();
    private volatile boolean isDirty;

    /** The part of the local sum that has been written to the shard. Guarded by the shard's lock. */
    private long flushedSum;

    /** The counter's value in the shard, minus the flushed part of the local sum. */
    private volatile long baseValue;

    public CounterSlot(
            Key key, Set<KeySlot> watchedSlots, long replica, WriteGate gate, Consumer<CounterSlot> dirtyQueue) {
        super(key, watchedSlots);
        this.replica = replica;
        this.gate = gate;
        this.dirtyQueue = dirtyQueue;
    }

    public void add(long amount) {
        gate.requireOpen();
        if (amount != 0) {
            localSum.add(amount);
            if (!isDirty) {
                markDirty();
            }
            gate.requireUnsealed();
            signalListeners();
        }
    }

    /**
     * Enqueues the slot before it sets the flag, so that a thread that sees the flag can rely on the next flush to
     * include its addition.
     */
    private synchronized void markDirty() {
        if (!isDirty) {
            dirtyQueue.accept(this);
            isDirty = true;
        }
    }

    private synchronized void markClean() {
        isDirty = false;
    }

    /** Returns whether there may be additions that are not in the shard yet. */
    boolean isDirty() {
        return isDirty;
    }

    public long value() {
        return baseValue + localSum.sum();
    }

    /** Returns the delta for the additions since the previous call. The caller must hold the shard's lock. */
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
