package dev.muster.persistence.cassandra;

import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Limits the requests in flight, so that they leave room on the connections. The queue is bounded by the parallelism of
 * its users. Thread safe.
 */
final class RequestLimiter {
    @GuardedBy("this")
    private final Queue<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();

    private final Executor executor;

    @GuardedBy("this")
    private int availablePermits;

    RequestLimiter(int maxInFlight, Executor executor) {
        this.availablePermits = maxInFlight;
        this.executor = executor;
    }

    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> request) {
        return whenPermitAcquired().thenCompose(permit -> request.get()).whenComplete((result, failure) -> release());
    }

    private synchronized CompletableFuture<Boolean> whenPermitAcquired() {
        if (availablePermits > 0) {
            availablePermits--;
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> permit = new CompletableFuture<>();
        waiting.add(permit);
        return permit;
    }

    private synchronized void release() {
        CompletableFuture<Boolean> next = waiting.poll();
        if (next == null) {
            availablePermits++;
        } else {
            executor.execute(() -> next.complete(true));
        }
    }
}
