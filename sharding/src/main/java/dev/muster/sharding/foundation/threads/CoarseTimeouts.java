package dev.muster.sharding.foundation.threads;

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

    private record Watched(CompletableFuture<?> future, long deadlineNanos) {}

    private final NodeThreads threads;
    private List<Watched> watched = new ArrayList<>();
    private boolean isSweepScheduled;

    CoarseTimeouts(NodeThreads threads) {
        this.threads = threads;
    }

    synchronized void add(CompletableFuture<?> future, Duration timeout) {
        watched.add(new Watched(future, System.nanoTime() + timeout.toNanos()));
        if (!isSweepScheduled) {
            isSweepScheduled = true;
            threads.delayed(SWEEP_INTERVAL).execute(this::sweep);
        }
    }

    /** Hands the few futures that are still incomplete over to the node's timer. */
    @SuppressWarnings("FutureReturnValueIgnored") // orTimeout returns the same future.
    private void sweep() {
        List<Watched> swept;
        synchronized (this) {
            swept = watched;
            watched = new ArrayList<>();
            isSweepScheduled = false;
        }
        long nowNanos = System.nanoTime();
        swept.forEach(entry -> threads.orTimeout(entry.future(), Duration.ofNanos(entry.deadlineNanos() - nowNanos)));
    }
}
