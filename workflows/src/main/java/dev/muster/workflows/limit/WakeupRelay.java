package dev.muster.workflows.limit;

import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds the wake-ups for a type of workflow that the limit's node lacks, and so cannot send to. One of the nodes that
 * host the type collects them, with a request that stays open for a few seconds. Not thread safe.
 */
final class WakeupRelay {
    /** Beyond this number, the oldest wake-up is dropped, and its workflow relies on its reminder. */
    private static final int MAX_PENDING = 10_000;

    private static final int MAX_BATCH = 50;

    private final Deque<Waiter> pending = new ArrayDeque<>();
    private @Nullable Waiting<Batch> collector;

    /** The reply to a collector, which asks again unless this is its last batch. */
    @Wire("RateLimit.Wakeups")
    record Batch(List<Waiter> waiters, boolean isLast) {}

    void add(Waiter waiter) {
        if (pending.size() == MAX_PENDING) {
            pending.removeFirst();
        }
        pending.addLast(waiter);
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    /** Returns where the request of a collector waits. An earlier collector is told to stop. */
    Waiting<Batch> replaceCollector() {
        if (collector != null) {
            collector.replyAll(new Batch(List.of(), true));
        }
        collector = new Waiting<>();
        return collector;
    }

    /** Answers the open request, if there is one. */
    void flush(boolean expectsMore) {
        if (collector == null) {
            return;
        }
        List<Waiter> waiters = new ArrayList<>();
        while (hasPending() && waiters.size() < MAX_BATCH) {
            waiters.add(pending.removeFirst());
        }
        collector.replyAll(new Batch(waiters, !expectsMore && !hasPending()));
        collector = null;
    }
}
