package dev.muster.runtime.api;

import dev.muster.entities.foundation.threads.AdaptivePool;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the application's part of calls away from the server's threads: access hooks, the constructors of requests and
 * the accessors of replies. Hooks are expected to block, so they have a large pool of their own. The other code shares
 * a small pool that grows if it does block. The limit on requests in progress bounds both queues. Thread safe.
 */
final class CallThreads implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(CallThreads.class);
    private static final int MAX_HOOK_THREADS = 64;
    private static final int MAX_CODEC_THREADS = 1024;

    private final NodeThreads owner;
    private final Duration timeout;
    private final AdaptivePool codecs;
    private final @Nullable ThreadPoolExecutor hooks;

    CallThreads(NodeThreads owner, boolean hasHooks, Duration timeout) {
        this.owner = owner;
        this.timeout = timeout;
        this.codecs = new AdaptivePool(
                "muster-api-codec", Math.max(2, Runtime.getRuntime().availableProcessors()), MAX_CODEC_THREADS, owner);
        this.hooks = hasHooks
                ? owner.newFixedPool(owner.named("muster-api-hook"), MAX_HOOK_THREADS, Integer.MAX_VALUE)
                : null;
    }

    Executor codecs() {
        return codecs;
    }

    /**
     * Runs the checks of a call, and completes {@code result} on the same thread. If they time out, they are
     * interrupted, their value is discarded, and the result fails with {@link ApiProblem}.
     */
    <T> void check(Supplier<T> checks, CompletableFuture<T> result) {
        AtomicBoolean isDecided = new AtomicBoolean();
        FutureTask<@Nullable Void> task = new FutureTask<>(() -> run(checks, isDecided, result), null);
        ScheduledTask timer = owner.schedule(timeout, Runnable::run, () -> {
            if (isDecided.compareAndSet(false, true)) {
                abandon(task);
                result.completeExceptionally(new ApiProblem(ProblemType.UNAVAILABLE, "The access check timed out."));
            }
        });
        Object unused = result.whenComplete((value, failure) -> timer.cancel());
        try {
            (hooks == null ? codecs : hooks).execute(task);
        } catch (RejectedExecutionException closed) {
            result.completeExceptionally(new ApiProblem(ProblemType.UNAVAILABLE, "This node is shutting down."));
        }
    }

    private static <T> void run(Supplier<T> checks, AtomicBoolean isDecided, CompletableFuture<T> result) {
        try {
            T value = checks.get();
            if (isDecided.compareAndSet(false, true)) {
                result.complete(value);
            }
        } catch (Throwable thrown) {
            if (isDecided.compareAndSet(false, true)) {
                result.completeExceptionally(new CompletionException("An access check failed", thrown));
            }
        }
    }

    private void abandon(FutureTask<?> task) {
        task.cancel(true);
        if (hooks != null) {
            hooks.remove(task);
        }
        LOG.warn(
                "An access hook or a request's constructor did not return within {} ms; refusing the call to the HTTP API",
                timeout.toMillis());
    }

    @Override
    public void close() {
        codecs.shutdown();
        if (hooks != null) {
            hooks.shutdownNow();
        }
    }
}
