package dev.muster.crdt.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Flushes that wait until this node's writes are in the store. One question to the writer is open at a time, for all that waited when it was
 * made.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class DurableFlushes {
    /** A flush fails at once if so many wait. */
    static final int MAX_WAITING_FLUSHES = 10_000;

    private final long retransmitNanos;
    /** By the numbers of the flushes, which rise. */
    private final TreeMap<Long, Long> deadlinesNanos = new TreeMap<>();

    private final List<WaitOutcome> finished = new ArrayList<>();
    private List<Long> lastSequences = List.of();
    private ReplicationMessage.@Nullable PersistRequest outstanding;
    private long retryAtNanos;

    DurableFlushes(long retransmitNanos) {
        this.retransmitNanos = retransmitNanos;
    }

    void add(long requestId, long deadlineNanos, long[] lastSequencesByShard) {
        if (deadlinesNanos.size() < MAX_WAITING_FLUSHES) {
            deadlinesNanos.put(requestId, deadlineNanos);
            lastSequences = Arrays.stream(lastSequencesByShard).boxed().toList();
        } else {
            finished.add(new WaitOutcome(requestId, 0, 1, false));
        }
    }

    void expireOverdue(long nowNanos) {
        deadlinesNanos
                .entrySet()
                .removeIf(flush ->
                        nowNanos - flush.getValue() >= 0 && finished.add(new WaitOutcome(flush.getKey(), 0, 1, false)));
    }

    /** What to ask the writer now; null if nothing. */
    ReplicationMessage.@Nullable PersistRequest nextPersistRequest(long nowNanos) {
        if (deadlinesNanos.isEmpty()) {
            return null;
        }
        if (outstanding == null || outstanding.requestId() < deadlinesNanos.firstKey()) {
            outstanding = new ReplicationMessage.PersistRequest(deadlinesNanos.lastKey(), lastSequences);
        } else if (nowNanos - retryAtNanos < 0) {
            return null;
        }
        retryAtNanos = nowNanos + retransmitNanos;
        return outstanding;
    }

    void onPersisted(long requestId) {
        SortedMap<Long, Long> stored = deadlinesNanos.headMap(requestId, true);
        stored.keySet().forEach(flush -> finished.add(new WaitOutcome(flush, 1, 1, false)));
        stored.clear();
    }

    /** Hands over the flushes that have ended since the last time. */
    void drainOutcomesTo(List<WaitOutcome> outcomes) {
        outcomes.addAll(finished);
        finished.clear();
    }
}
