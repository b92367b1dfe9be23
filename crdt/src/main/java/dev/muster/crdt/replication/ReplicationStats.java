package dev.muster.crdt.replication;

import dev.muster.crdt.metrics.CrdtMetrics;
import dev.muster.crdt.metrics.HandOverMetrics;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages that the replicator sends, receives and drops. The actor updates the counts, and any thread can
 * read them.
 */
public final class ReplicationStats {
    final LongAdder sent = new LongAdder();
    final LongAdder received = new LongAdder();
    final LongAdder malformed = new LongAdder();
    final LongAdder stray = new LongAdder();
    final LongAdder mergedHandOvers = new LongAdder();
    final LongAdder lostWrites = new LongAdder();
    volatile long bufferedBytes;
    volatile boolean areWritesDelivered;
    volatile boolean areWritesStored;

    /** Returns whether the remaining members had all of this node's writes when the actor stopped. */
    public boolean areWritesDelivered() {
        return areWritesDelivered;
    }

    /** Returns whether the actor had stored all of this node's writes when it stopped. */
    public boolean areWritesStored() {
        return areWritesStored;
    }

    public void addLostWrites(int count) {
        lostWrites.add(count);
    }

    public HandOverMetrics handOverSnapshot() {
        return new HandOverMetrics(mergedHandOvers.sum(), lostWrites.sum());
    }

    public CrdtMetrics snapshot() {
        return new CrdtMetrics(sent.sum(), received.sum(), malformed.sum(), stray.sum(), bufferedBytes);
    }
}
