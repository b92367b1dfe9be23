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
public final class CounterSlot extends Slot {
    private final long replica;
    private final Consumer<CounterSlot> dirtied;
    private final LongAdder added = new LongAdder();
    private volatile boolean isDirty;

    /** As much of the sum as is in the shard; guarded by the shard's lock. */
    private long flushed;

    /** The value in the shard without that. */
    private volatile long rest;

    public CounterSlot(Key key, Set<Slot> watched, long replica, Consumer<CounterSlot> dirtied) {
        super(key, watched);
        this.replica = replica;
        this.dirtied = dirtied;
    }

    public void add(long amount) {
        if (amount != 0) {
            added.add(amount);
            if (!isDirty) {
                becomeDirty();
            }
            signal();
        }
    }

    /** Only what is queued is seen to be dirty, so that whoever does not queue it can rely on the next flush. */
    private synchronized void becomeDirty() {
        if (!isDirty) {
            dirtied.accept(this);
            isDirty = true;
        }
    }

    private synchronized void becomeClean() {
        isDirty = false;
    }

    /** Whether something was added that may not be in the shard yet. */
    boolean isDirty() {
        return isDirty;
    }

    public long value() {
        return rest + added.sum();
    }

    /** The delta of what was added since the last time. Called under the shard's lock. */
    Delta drained(Shard shard) {
        becomeClean();
        long sum = added.sum();
        if (sum == flushed) {
            return Delta.EMPTY;
        }
        PNCounter counter = PNCounter.in(shard, key());
        Delta delta = counter.totalled(replica, counter.total(replica) - flushed + sum);
        flushed = sum;
        return delta;
    }

    @Override
    void updated(Shard now) {
        rest = PNCounter.in(now, key()).value() - flushed;
    }
}
