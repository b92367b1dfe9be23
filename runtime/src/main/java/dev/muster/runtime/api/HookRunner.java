package dev.muster.runtime.api;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.foundation.json.ProblemType;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** Runs the application's access hooks, which may block, away from the server's threads. Thread safe. */
final class HookRunner implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(HookRunner.class);
    private static final int MAX_THREADS = 64;

    private final NodeThreads owner;
    private final Duration timeout;

    /** The queue is bounded by the limit on requests in progress, because a task that times out is removed. */
    private final ThreadPoolExecutor threads;

    HookRunner(NodeThreads owner, Duration timeout) {
        this.owner = owner;
        this.timeout = timeout;
        this.threads = owner.newFixedPool(owner.named("muster-api-hook"), MAX_THREADS, Integer.MAX_VALUE);
    }

    /**
     * Runs a task. If it times out, it is interrupted, its result is discarded, and the stage fails with
     * {@link ApiProblem}.
     */
    <T> CompletableFuture<T> run(Supplier<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        FutureTask<Boolean> running = new FutureTask<>(() -> {
            try {
                return result.complete(task.get());
            } catch (Throwable thrown) {
                return result.completeExceptionally(new CompletionException("An access check failed", thrown));
            }
        });
        try {
            threads.execute(running);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.failedFuture(
                    new ApiProblem(ProblemType.UNAVAILABLE, "This node is shutting down."));
        }
        return owner.orTimeout(result, timeout).exceptionallyCompose(failure -> {
            if (!(failure instanceof TimeoutException)) {
                return CompletableFuture.failedFuture(failure);
            }
            running.cancel(true);
            threads.remove(running);
            LOG.warn(
                    "An access hook of the HTTP API did not return within {} ms; refusing the call",
                    timeout.toMillis());
            return CompletableFuture.failedFuture(
                    new ApiProblem(ProblemType.UNAVAILABLE, "The access check timed out."));
        });
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
