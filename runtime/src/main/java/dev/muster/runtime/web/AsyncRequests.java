package dev.muster.runtime.web;

import dev.muster.entities.foundation.threads.AdaptivePool;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import dev.muster.runtime.http.Quota;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Runs the handlers that return a stage, and bounds how many of their responses are pending, and for how long. */
final class AsyncRequests {
    static final int MAX_PENDING = 10_000;

    /** Shorter than the usual 60 seconds of a proxy, which would take the whole node for failed. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = OneLineLogger.of(HttpCall.class);
    private static final int MIN_THREADS = 2;
    private static final int MAX_THREADS = 1024;

    /** As many as the blocking handlers have. Further large responses compete for the memory budget. */
    private static final int MAX_AWAITED_DOWNLOADS = 16;

    private final NodeThreads threads;
    private final int maxPending;
    private final Duration timeout;
    private final Quota pending = new Quota();
    private final Quota downloads = new Quota();

    /** Also sends the responses, because that may block, which the thread that completes a stage must not. */
    private final AdaptivePool pool;

    AsyncRequests(NodeThreads threads, int maxPending, Duration timeout) {
        this.threads = threads;
        this.maxPending = maxPending;
        this.timeout = timeout;
        this.pool = new AdaptivePool("muster-web-async", MIN_THREADS, MAX_THREADS, threads);
    }

    /** Starts a call or refuses it, and does not wait for its handler. */
    void start(HttpCall call) {
        if (pending.tryAcquire(maxPending)) {
            pool.execute(() -> run(call));
        } else {
            call.send(WebResponse.problem(503, "too many requests are already waiting")
                    .with("Retry-After", "5"));
        }
    }

    private void run(HttpCall call) {
        CompletableFuture<Void> ended = call.responder().ended();
        if (ended.isDone() || !call.checkToken()) {
            pending.release();
            return;
        }
        CompletableFuture<@Nullable WebResponse> result = call.runHandler();
        ScheduledTask deadline = threads.schedule(timeout, pool, () -> {
            if (result.complete(WebResponse.problem(504, "the request has not completed in time"))) {
                LOG.warn("The stage of the handler for [{}] has not completed within {} ms", call, timeout.toMillis());
            }
        });
        // A client that has gone gives up its place, and nothing is sent to it.
        Object unusedEnd = ended.thenRun(() -> result.complete(WebResponse.noContent()));
        Object unused = result.whenComplete((response, failure) -> pool.execute(() -> {
            deadline.cancel();
            pending.release();
            boolean isAwaited = HttpCall.isLarge(response) && downloads.tryAcquire(MAX_AWAITED_DOWNLOADS);
            try {
                call.finish(response, failure, isAwaited);
            } finally {
                if (isAwaited) {
                    downloads.release();
                }
            }
        }));
    }

    void close() {
        pool.shutdown();
    }
}
