package dev.muster.runtime.web;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.Responder;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** The event streams of the routes that one server serves: admits clients, runs their routes and ends them. */
final class OpenStreams {
    private static final long MIN_KEEP_ALIVE_MILLIS = 2000;
    private static final long MAX_KEEP_ALIVE_MILLIS = 15_000;
    private static final long CLOSE_TIMEOUT_MILLIS = 500;
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TOKEN_CHECK_INTERVAL = Duration.ofSeconds(5);

    private final StreamLimit limit;
    private final EventWriters writers;
    private final Executor afterTokenCheckInterval;
    private final Executor afterGrace;
    private final Runnable onSnapshotsOpened;

    /** The calls whose route has not yet returned its events. */
    private final Map<HttpCall, Interruptible> opening = new ConcurrentHashMap<>();

    OpenStreams(Routes routes, NodeThreads threads, Runnable onSnapshotsOpened) {
        this.limit = routes.streamLimit();
        this.writers = new EventWriters(OpenStreams::keepAliveInterval, STALL_TIMEOUT, routes::memory, threads);
        this.afterTokenCheckInterval = threads.delayed(TOKEN_CHECK_INTERVAL, writers.pool());
        this.afterGrace = threads.delayed(STALL_TIMEOUT);
        this.onSnapshotsOpened = onSnapshotsOpened;
    }

    /**
     * Behind an {@link Exchange}, only a write reveals that a client has gone, so comments are frequent while they are
     * cheap: the interval is one millisecond per client, within bounds.
     */
    private static Duration keepAliveInterval(int clients) {
        return Duration.ofMillis(Math.max(MIN_KEEP_ALIVE_MILLIS, Math.min(MAX_KEEP_ALIVE_MILLIS, clients)));
    }

    /** Returns the pool for the work of streams, which may block. */
    Executor pool() {
        return writers.pool();
    }

    /**
     * Starts a stream, or turns the client away. Does not wait for the route.
     *
     * @param isCallerBlocked whether the calling thread will wait for the result
     * @return a future that completes when the response has ended and its place is free
     */
    CompletableFuture<Void> accept(HttpCall call, StreamRoute route, boolean isCallerBlocked) {
        Responder responder = call.responder();
        if (writers.isStopped() || !tryAdmit(route, call.isForOperators(), isCallerBlocked)) {
            call.send(refusal(route));
            return responder.ended();
        }
        Interruptible opener = new Interruptible();
        opening.put(call, opener);
        writers.pool().execute(() -> {
            try {
                opener.run(() -> open(call, route));
            } finally {
                opening.remove(call);
            }
        });
        return responder.ended().thenRun(() -> {
            if (opener.isRunning()) {
                afterGrace.execute(opener::interrupt);
            }
            limit.release();
            if (isCallerBlocked) {
                route.blockingCallers().release();
            }
        });
    }

    private boolean tryAdmit(StreamRoute route, boolean isForOperators, boolean isCallerBlocked) {
        if (!limit.tryAcquire(isForOperators)) {
            return false;
        }
        if (isCallerBlocked && !route.blockingCallers().tryAcquire()) {
            limit.release();
            return false;
        }
        return true;
    }

    private WebResponse refusal(StreamRoute route) {
        boolean isClosed = writers.isStopped();
        String reason = isClosed ? "this node is closing" : "this node has reached its limit of open event streams";
        return isClosed || route.isSnapshot()
                ? new WebResponse(200, RetryStream.MEDIA_TYPE, RetryStream.body(reason), Map.of())
                : WebResponse.problem(503, reason).with("Retry-After", "5");
    }

    private void open(HttpCall call, StreamRoute route) {
        Responder responder = call.responder();
        Flow.Publisher<ServerSentEvent> events = call.openEvents(route, pool());
        if (events == null) {
            return;
        }
        EventWriter writer = writers.stream(responder, call.streamHeaders(), events, route.cutOff()::incrementAndGet);
        BooleanSupplier isAuthorized = call.tokenCheck();
        if (isAuthorized != null) {
            stopWhenUnauthorized(writer, isAuthorized);
        }
        if (route.isSnapshot()) {
            AccessCheck check = call.accessCheck();
            if (check != null) {
                stopWhenRefused(writer, check);
            }
            onSnapshotsOpened.run();
        }
    }

    /** Other streams schedule their own checks, because they end with {@code renew}. */
    private void stopWhenRefused(EventWriter writer, AccessCheck check) {
        AccessCheck.Schedule checks =
                new AccessCheck.Schedule(check, pool(), TOKEN_CHECK_INTERVAL, AccessCheck.TIMEOUT, writer::stop);
        checks.scheduleNext();
        Object unused = writer.canceled().thenRun(checks::cancel);
    }

    /** Replacing the token also ends open streams. */
    private void stopWhenUnauthorized(EventWriter writer, BooleanSupplier isAuthorized) {
        afterTokenCheckInterval.execute(() -> {
            if (writer.canceled().isDone()) {
                return;
            }
            if (isAuthorized.getAsBoolean()) {
                stopWhenUnauthorized(writer, isAuthorized);
            } else {
                writer.stop();
            }
        });
    }

    /** Ends all streams and refuses new ones. Streams that have not ended after half a second are aborted. */
    void close() {
        CompletableFuture<Void> canceled = writers.stop();
        opening.forEach((call, opener) -> {
            call.send(new WebResponse(200, RetryStream.MEDIA_TYPE, RetryStream.body("this node is closing"), Map.of()));
            opener.interrupt();
        });
        try {
            canceled.get(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The remaining clients are aborted below.
        }
        writers.close();
    }
}
