package dev.muster.entities.foundation.threads;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Fails futures that take too long, but no sooner than after {@link #SWEEP_INTERVAL}. Every store operation has a
 * timeout, and almost none expires, so adding one must be cheap: {@link NodeThreads#orTimeout} takes a lock twice
 * and often wakes a thread. Thread safe.
 */
final class CoarseTimeouts {
    private static final Duration SWEEP_INTERVAL = Duration.ofMillis(50);

    /** A busy store has thousands of operations that outlast one sweep, but few that take this long. */
    private static final long MAX_WATCH_NANOS = Duration.ofSeconds(1).toNanos();

    private record Watched(CompletableFuture<?> future, long startNanos, long deadlineNanos) {}

    private final NodeThreads threads;

    @GuardedBy("this")
    private List<Watched> watched = new ArrayList<>();

    @GuardedBy("this")
    private boolean isSweepScheduled;

    CoarseTimeouts(NodeThreads threads) {
        this.threads = threads;
    }

    void add(CompletableFuture<?> future, Duration timeout) {
        long nowNanos = System.nanoTime();
        watch(new Watched(future, nowNanos, nowNanos + timeout.toNanos()));
    }

    private synchronized void watch(Watched entry) {
        watched.add(entry);
        if (!isSweepScheduled) {
            isSweepScheduled = true;
            threads.delayed(SWEEP_INTERVAL).execute(this::sweep);
        }
    }

    /** Hands the few futures that are slow or about to expire over to the node's timer. */
    @SuppressWarnings("FutureReturnValueIgnored") // orTimeout returns the same future.
    private void sweep() {
        List<Watched> swept;
        synchronized (this) {
            swept = watched;
            watched = new ArrayList<>();
            isSweepScheduled = false;
        }
        long nowNanos = System.nanoTime();
        for (Watched entry : swept) {
            if (entry.future().isDone()) {
                continue;
            }
            long remainingNanos = entry.deadlineNanos() - nowNanos;
            if (nowNanos - entry.startNanos() < MAX_WATCH_NANOS && remainingNanos > MAX_WATCH_NANOS) {
                watch(entry);
            } else {
                threads.orTimeout(entry.future(), Duration.ofNanos(remainingNanos));
            }
        }
    }
}
