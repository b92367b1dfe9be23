package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.slf4j.Logger;

/**
 * Serves {@link Routes} through any web server. To serve a node's routes from your own server, adapt each request to an
 * {@link Exchange}:
 *
 * <pre>{@code
 * node.pages().serve(new MyExchange(request, response));
 * }</pre>
 *
 * <p>The body size limit, the token check and the rejection of cross-site requests are the same as with
 * {@link WebServer}. Your server decides who may connect, and under which host names. This class is thread safe.
 */
public final class Pages implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Pages.class);
    private static final Duration TICK_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_SAMPLER_THREADS = 1024;

    private final Routes routes;
    private final List<HostName> names;
    private final OpenStreams streams;

    /** Not those of a node, because a server may run without one, and reports its state after it has stopped. */
    private final NodeThreads threads = NodeThreads.standalone("muster-web");

    private final List<Future<?>> tickers = new CopyOnWriteArrayList<>();

    /** Uses at most one thread per stream that has clients, so that a slow snapshot does not delay other streams. */
    private final ExecutorService samplers =
            threads.newElasticPool(threads.named("muster-web-snapshot"), MAX_SAMPLER_THREADS);

    /**
     * Creates an instance that serves {@code routes}, which must not change afterward, and accepts no additional host
     * names.
     */
    public Pages(Routes routes) {
        this(routes, List.of());
    }

    /**
     * Creates an instance that serves {@code routes}, which must not change afterward.
     *
     * @param names the host names whose pages may send requests even if a reverse proxy has replaced the Host header; a
     *     node passes {@code muster.web-names}
     */
    public Pages(Routes routes, List<String> names) {
        this.routes = routes;
        this.names = names.stream().map(HostName::of).toList();
        this.streams = new OpenStreams(routes.streamLimit(), threads);
        scheduleOnTick(() -> {
            streams.tick(System.nanoTime());
            routes.memory().unsent().reclaim();
            routes.streams().forEach(stream -> stream.refreshSnapshotAsync(samplers));
        });
    }

    /**
     * Handles one request on the calling thread, and blocks until the response is complete. For an event stream, that
     * is when the client disconnects or this instance is closed. Each route therefore accepts only
     * {@value EventStream#MAX_CLIENTS} streams through this method; use {@link #serveAsync} for more.
     *
     * @throws IOException if reading the request or writing the response fails, for example because the client has
     *     disconnected
     */
    public void serve(Exchange exchange) throws IOException {
        handle(exchange, true).join();
    }

    /**
     * Handles one request like {@link #serve}, but does not wait for the end of an event stream. Other threads respond
     * to the exchange, so it must stay usable until the result completes.
     *
     * @return a stage that completes when the response has ended, whether or not the client has received all of it
     * @throws IOException if reading the request or writing the response fails on the calling thread
     */
    public CompletionStage<Void> serveAsync(Exchange exchange) throws IOException {
        return handle(exchange, false).minimalCompletionStage();
    }

    private CompletableFuture<Void> handle(Exchange exchange, boolean isCallerBlocked) throws IOException {
        HttpCall call = new HttpCall(exchange, routes, HostPolicy.SAME_ORIGIN_POLICY, names);
        return call.readRequest()
                ? call.respond(streams, isCallerBlocked, () -> {})
                : CompletableFuture.completedFuture(null);
    }

    OpenStreams streams() {
        return streams;
    }

    /** Ends all event streams and rejects new ones. Other requests are still served. */
    @Override
    public void close() {
        streams.close();
        tickers.forEach(ticker -> ticker.cancel(false));
        samplers.shutdownNow();
        threads.close();
    }

    /** Runs a task every {@link #TICK_INTERVAL} until this instance is closed. */
    void scheduleOnTick(Runnable task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (Throwable e) { // A tick that overlaps close() is expected to fail.
                if (!samplers.isShutdown()) {
                    LOG.warn("Periodic maintenance of web connections and event streams failed", e);
                }
            }
        };
        tickers.add(threads.repeat(TICK_INTERVAL, guarded));
    }

    NodeThreads threads() {
        return threads;
    }
}
