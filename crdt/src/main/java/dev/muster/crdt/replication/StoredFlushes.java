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
final class StoredFlushes {
    /** A flush fails at once if so many wait. */
    static final int MOST = 10_000;

    private final long retransmitNanos;
    /** By the numbers of the flushes, which rise. */
    private final TreeMap<Long, Long> deadlinesNanos = new TreeMap<>();

    private final List<Outcome> ended = new ArrayList<>();
    private List<Long> lasts = List.of();
    private Message.@Nullable Persist open;
    private long askAtNanos;

    StoredFlushes(long retransmitNanos) {
        this.retransmitNanos = retransmitNanos;
    }

    void add(long number, long deadlineNanos, long[] written) {
        if (deadlinesNanos.size() < MOST) {
            deadlinesNanos.put(number, deadlineNanos);
            lasts = Arrays.stream(written).boxed().toList();
        } else {
            ended.add(new Outcome(number, 0, 1, false));
        }
    }

    void tick(long nowNanos) {
        deadlinesNanos
                .entrySet()
                .removeIf(flush ->
                        nowNanos - flush.getValue() >= 0 && ended.add(new Outcome(flush.getKey(), 0, 1, false)));
    }

    /** What to ask the writer now; null if nothing. */
    Message.@Nullable Persist question(long nowNanos) {
        if (deadlinesNanos.isEmpty()) {
            return null;
        }
        if (open == null || open.number() < deadlinesNanos.firstKey()) {
            open = new Message.Persist(deadlinesNanos.lastKey(), lasts);
        } else if (nowNanos - askAtNanos < 0) {
            return null;
        }
        askAtNanos = nowNanos + retransmitNanos;
        return open;
    }

    void persisted(long number) {
        SortedMap<Long, Long> stored = deadlinesNanos.headMap(number, true);
        stored.keySet().forEach(flush -> ended.add(new Outcome(flush, 1, 1, false)));
        stored.clear();
    }

    /** Hands over the flushes that have ended since the last time. */
    void drainEnded(List<Outcome> outcomes) {
        outcomes.addAll(ended);
        ended.clear();
    }
}
