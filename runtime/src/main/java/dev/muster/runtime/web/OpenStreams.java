package dev.muster.runtime.web;

import dev.muster.membership.threads.NodeThreads;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The event streams that one server has open: admits clients, runs their timers and ends them. Thread safe. */
final class OpenStreams {
    private static final long MIN_KEEP_ALIVE_MILLIS = 2000;
    private static final long MAX_KEEP_ALIVE_MILLIS = 15_000;
    private static final long CLOSE_TIMEOUT_MILLIS = 500;

    private final Set<EventStreamClient> clients = ConcurrentHashMap.newKeySet();
    private final StreamLimit limit;
    private final StreamWriterPool writers;
    private volatile boolean isClosed;

    OpenStreams(StreamLimit limit, NodeThreads threads) {
        this.limit = limit;
        this.writers = new StreamWriterPool(threads);
    }

    /**
     * Starts a stream, or turns the client away. Does not wait for the route or the client.
     *
     * @param isCallerBlocked whether the calling thread will wait for the result
     * @return a future that completes when the response has ended
     */
    CompletableFuture<Void> accept(HttpCall call, WebRequest request, StreamRoute route, boolean isCallerBlocked)
            throws IOException {
        if (isClosed || !tryAdmit(route, call.isForOperators(), isCallerBlocked)) {
            call.send(refusal(route));
            return CompletableFuture.completedFuture(null);
        }
        EventStreamClient client = new EventStreamClient(call, request, route, writers);
        clients.add(client);
        CompletableFuture<Void> ended = client.ended().whenComplete((done, failure) -> {
            clients.remove(client);
            limit.release();
            if (isCallerBlocked) {
                route.blockingCallers().release();
            }
        });
        if (isClosed) {
            client.stop();
        } else {
            client.start();
        }
        return ended;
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

    /** A browser reconnects after a stream that ends at once, but not after an error status. */
    private WebResponse refusal(StreamRoute route) {
        String reason = isClosed ? "this node is closing" : "this node has reached its limit of open event streams";
        return isClosed || route.refusesWithRetry()
                ? WebResponse.of(200, EventStream.MEDIA_TYPE, ": " + reason + "\n" + EventStreamClient.retryMessage())
                : WebResponse.problem(503, reason).with("Retry-After", "5");
    }

    /**
     * Disconnects stalled clients, and sends keep-alive comments to idle ones. Only a write reveals that a client has
     * left, so comments are frequent while they are cheap: the interval is one millisecond per client, within bounds.
     */
    void tick(long nowNanos) {
        long keepAliveNanos = TimeUnit.MILLISECONDS.toNanos(
                Math.max(MIN_KEEP_ALIVE_MILLIS, Math.min(MAX_KEEP_ALIVE_MILLIS, clients.size())));
        clients.forEach(client -> client.tick(nowNanos, keepAliveNanos));
    }

    /** Ends all streams and refuses new ones. Streams that have not ended after half a second are aborted. */
    void close() {
        isClosed = true;
        clients.forEach(EventStreamClient::stop);
        try {
            CompletableFuture.allOf(
                            clients.stream().map(EventStreamClient::ended).toArray(CompletableFuture<?>[]::new))
                    .get(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The remaining clients are aborted below.
        }
        clients.forEach(EventStreamClient::abort);
        writers.close();
    }
}
