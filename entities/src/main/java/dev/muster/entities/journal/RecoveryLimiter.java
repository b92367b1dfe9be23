package dev.muster.entities.journal;

import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Limits the recoveries that are in progress, so that activating a whole shard can neither overflow the store's queues
 * nor fill the heap with events that are waiting to be applied. A recovery keeps one permit for all its reads, so it
 * never queues behind recoveries that started later. Thread safe.
 */
final class RecoveryLimiter {
    @GuardedBy("this")
    private final Queue<Runnable> waiting = new ArrayDeque<>();

    private final Executor executor;

    @GuardedBy("this")
    private int permits;

    RecoveryLimiter(int permits, Executor executor) {
        this.executor = executor;
        this.permits = Math.max(1, permits);
    }

    /**
     * Starts a recovery's first read as soon as fewer recoveries than the limit are in progress.
     *
     * @param ended returns the permit when it completes, as does a failure of the read. If it completes while the
     *     recovery is waiting, the read never starts, so it cannot take the fence from the entity's next owner.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The result carries the outcome.
    <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> firstRead, CompletableFuture<?> ended) {
        CompletableFuture<Boolean> permit = new CompletableFuture<>();
        CompletableFuture<T> result = permit.thenCompose(granted -> ended.isDone()
                ? CompletableFuture.failedFuture(new CancellationException("the journal session is closed"))
                : firstRead.get());
        result.thenCompose(value -> ended).whenComplete((value, failure) -> release());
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
