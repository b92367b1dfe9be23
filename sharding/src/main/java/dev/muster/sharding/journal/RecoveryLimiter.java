package dev.muster.sharding.journal;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * Limits the reads that recoveries have in progress, so that activating a whole shard cannot overflow the store's queues. Each activation adds at most one read to the waiting ones. Thread safe.
 */
public final class RecoveryLimiter {
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final Executor executor;
    private int permits;

    /** Takes the limit from {@code pekko.persistence.max-concurrent-recoveries}, and lowers it to {@code maxPermits}. */
    public RecoveryLimiter(ActorSystem system, int maxPermits) {
        this.executor = system.dispatcher();
        this.permits = Math.max(
                1,
                Math.min(maxPermits, system.settings().config().getInt("pekko.persistence.max-concurrent-recoveries")));
    }

    /** Starts a read as soon as fewer than the limit are in progress. */
    public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> read) {
        CompletableFuture<Boolean> permit = new CompletableFuture<>();
        CompletableFuture<T> result =
                permit.thenCompose(granted -> read.get()).whenComplete((value, failure) -> release());
        if (tryAcquire(() -> permit.complete(true))) {
            permit.complete(true);
        }
        return result;
    }

    private synchronized boolean tryAcquire(Runnable ifQueued) {
        if (permits == 0) {
            waiting.add(ifQueued);
            return false;
        }
        permits--;
        return true;
    }

    private void release() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            permits += next == null ? 1 : 0;
        }
        if (next != null) {
            executor.execute(next); // Not on this thread, because reads that fail at once would recurse.
        }
    }
}
