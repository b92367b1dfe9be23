package dev.muster.sharding.foundation.threads;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Fails futures that take too long, but no sooner than after {@link #SWEEP_MILLIS}. Every store operation has a
 * timeout, and almost none expires, so adding one must be cheap: {@link CompletableFuture#orTimeout} takes a lock twice
 * and often wakes a thread. Thread safe.
 */
final class CoarseTimeouts {
    private static final long SWEEP_MILLIS = 50;
    private static final Executor AFTER_INTERVAL =
            CompletableFuture.delayedExecutor(SWEEP_MILLIS, TimeUnit.MILLISECONDS, Runnable::run);

    private record Watched(CompletableFuture<?> future, long deadlineNanos) {}

    private List<Watched> watched = new ArrayList<>();
    private boolean isSweepScheduled;

    synchronized void add(CompletableFuture<?> future, Duration timeout) {
        watched.add(new Watched(future, System.nanoTime() + timeout.toNanos()));
        if (!isSweepScheduled) {
            isSweepScheduled = true;
            AFTER_INTERVAL.execute(this::sweep);
        }
    }

    /** Hands the few futures that are still incomplete over to the JDK's timer. */
    @SuppressWarnings("FutureReturnValueIgnored") // orTimeout returns the same future.
    private void sweep() {
        List<Watched> swept;
        synchronized (this) {
            swept = watched;
            watched = new ArrayList<>();
            isSweepScheduled = false;
        }
        long nowNanos = System.nanoTime();
        swept.forEach(entry -> entry.future().orTimeout(entry.deadlineNanos() - nowNanos, TimeUnit.NANOSECONDS));
    }
}
