package dev.muster.crdt.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks flushes that are waiting for this node's writes to reach the durable log. At most one request to the log
 * writer is outstanding, and it covers all flushes that were waiting when it was created.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class DurableFlushes {
    /** A new flush fails immediately if this many are already waiting. */
    static final int MAX_WAITING_FLUSHES = 10_000;

    private final long retransmitNanos;
    /** The deadline of each waiting flush, by request ID. IDs increase over time. */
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

    Optional<Long> oldestRequestId() {
        return deadlinesNanos.keySet().stream().findFirst();
    }

    void expireOverdue(long nowNanos) {
        deadlinesNanos
                .entrySet()
                .removeIf(flush ->
                        nowNanos - flush.getValue() >= 0 && finished.add(new WaitOutcome(flush.getKey(), 0, 1, false)));
    }

    /** Returns the request to send to the log writer now, or null if none is due. */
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

    /** Moves the outcomes of the flushes that have finished since the previous call to the list. */
    void drainOutcomesTo(List<WaitOutcome> outcomes) {
        outcomes.addAll(finished);
        finished.clear();
    }
}
