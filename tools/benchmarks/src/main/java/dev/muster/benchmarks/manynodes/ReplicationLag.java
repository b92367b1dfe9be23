package dev.muster.benchmarks.manynodes;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongPredicate;

/** Tracks the longest time that a numbered write has needed to reach all replicas. Not thread safe. */
final class ReplicationLag {
    private final Deque<Write> pending = new ArrayDeque<>();
    private long longestNanos;

    private record Write(long number, long writtenNanos) {}

    void recordWrite(long number, long nowNanos) {
        pending.add(new Write(number, nowNanos));
    }

    /** Retires the writes that all replicas have. It stops at the first that is missing, since later ones lag less. */
    void update(LongPredicate isOnAllReplicas, long nowNanos) {
        while (!pending.isEmpty()) {
            Write oldest = pending.getFirst();
            longestNanos = Math.max(longestNanos, nowNanos - oldest.writtenNanos());
            if (!isOnAllReplicas.test(oldest.number())) {
                return;
            }
            pending.removeFirst();
        }
    }

    /** Returns the longest lag up to the last update, including that of a write which is still missing. */
    Duration longest() {
        return Duration.ofNanos(longestNanos);
    }
}
