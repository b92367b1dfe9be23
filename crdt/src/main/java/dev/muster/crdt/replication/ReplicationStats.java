package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtMetrics;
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
    volatile long bufferedBytes;

    public CrdtMetrics snapshot() {
        return new CrdtMetrics(sent.sum(), received.sum(), malformed.sum(), stray.sum(), bufferedBytes);
    }
}
