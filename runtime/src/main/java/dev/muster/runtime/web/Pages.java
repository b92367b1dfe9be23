package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.memory.RequestBodies;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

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
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_DISCARDED_BYTES = 1024 * 1024;
    private static final int MAX_SAMPLER_THREADS = 1024;

    /** The headers that Muster itself reads, whether or not the exchange lists them. */
    private static final List<String> OWN_HEADERS =
            List.of("Accept", "Access-Control-Request-Headers", "Authorization", "Host", "Origin", "Sec-Fetch-Site");

    private final Routes routes;
    private final SiteHeaders site;
    private final OpenStreams streams;

    /** Not those of a node, because a server may run without one, and reports its state after it has stopped. */
    private final NodeThreads threads = NodeThreads.standalone("muster-web");

    private final AsyncRequests asyncRequests =
            new AsyncRequests(threads, AsyncRequests.MAX_PENDING, AsyncRequests.TIMEOUT);

    private final AtomicBoolean isSampling = new AtomicBoolean();

    /** Uses at most one thread per stream that has clients, so that a slow snapshot does not delay other streams. */
    private final ExecutorService samplers =
            threads.newElasticPool(threads.named("muster-web-snapshot"), MAX_SAMPLER_THREADS);

    /**
     * Creates an instance that serves {@code routes}, which must not change afterward, and accepts no additional host
     * names.
     */
    @Internal
    public Pages(Routes routes) {
        this(routes, List.of());
    }

    /**
     * Creates an instance that serves {@code routes}, which must not change afterward.
     *
     * @param names the host names whose pages may send requests even if a reverse proxy has replaced the Host header; a
     *     node passes {@code muster.web-names}
     */
    @Internal
    public Pages(Routes routes, List<String> names) {
        this.routes = routes;
        this.site = new SiteHeaders(
                HostPolicy.SAME_ORIGIN_POLICY, names.stream().map(HostName::of).toList());
        this.streams = new OpenStreams(routes, threads, this::scheduleSampling);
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
     * Handles one request like {@link #serve}, but does not wait for the end of an event stream, or for the stage of an
     * {@link AsyncHandler}. Other threads respond
     * to the exchange, so it must stay usable until the result completes.
     *
     * @return a stage that completes when the response has ended, whether or not the client has received all of it
     * @throws IOException if reading the request or writing the response fails on the calling thread
     */
    public CompletionStage<Void> serveAsync(Exchange exchange) throws IOException {
        return ContextualFuture.following(handle(exchange, false));
    }

    private CompletableFuture<Void> handle(Exchange exchange, boolean isCallerBlocked) throws IOException {
        ExchangeResponder responder =
                new ExchangeResponder(exchange, routes.memory().unsent(), streams.pool());
        HttpCall call = new HttpCall(headOf(exchange), routes, site, responder);
        CompletableFuture<Void> ended = responder.ended();
        if (readRequest(exchange, call)) {
            StreamRoute stream = call.stream();
            if (stream != null) {
                return streams.accept(call, stream, isCallerBlocked);
            } else if (call.isAsync()) {
                asyncRequests.start(call);
                return ended;
            }
            call.respond();
        }
        responder.requireSent();
        return ended;
    }

    private static RequestHead headOf(Exchange exchange) {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        Stream.concat(OWN_HEADERS.stream(), exchange.headerNames().stream())
                .forEach(name -> exchange.header(name).ifPresent(value -> headers.put(name, List.of(value))));
        String rawPath = exchange.rawPath().isEmpty() ? "/" : exchange.rawPath();
        return new RequestHead(exchange.method(), rawPath, exchange.rawQuery(), headers, null, List.of());
    }

    /** Returns false if the request has been refused. */
    private boolean readRequest(Exchange exchange, HttpCall call) throws IOException {
        Routes.Route route = call.findRoute();
        if (route == null || !call.checkToken()) {
            return false;
        }
        InputStream input = exchange.body();
        byte[] body;
        try (RequestBodies.Charge charge = routes.bodiesOf(route).open(null)) {
            body = charge.read(input, WebServer.MAX_BODY_BYTES + 1);
        }
        if (body == null || body.length > WebServer.MAX_BODY_BYTES) {
            discard(input);
            call.send(body == null ? HttpCall.NO_ROOM_FOR_BODY : HttpCall.BODY_TOO_LARGE);
            return false;
        }
        Set<String> visible = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        visible.addAll(exchange.headerNames());
        return call.accept(body, visible::contains);
    }

    /** Closing a connection with unread bytes would reset it, and the client might never receive the refusal. */
    private static void discard(InputStream input) throws IOException {
        byte[] buffer = new byte[8 * 1024];
        int remainingBytes = MAX_DISCARDED_BYTES;
        for (int read = input.read(buffer); read > 0 && remainingBytes > 0; read = input.read(buffer)) {
            remainingBytes -= read;
        }
    }

    /** Polls the suppliers of snapshots, but only while a stream is open. */
    private void scheduleSampling() {
        if (routes.openStreamCount() > 0 && !samplers.isShutdown() && isSampling.compareAndSet(false, true)) {
            threads.delayed(SAMPLE_INTERVAL).execute(() -> {
                try {
                    routes.streams().forEach(stream -> stream.refreshSnapshotAsync(samplers));
                } catch (RejectedExecutionException closed) {
                    return;
                }
                isSampling.set(false);
                scheduleSampling();
            });
        }
    }

    OpenStreams streams() {
        return streams;
    }

    AsyncRequests asyncRequests() {
        return asyncRequests;
    }

    NodeThreads threads() {
        return threads;
    }

    /** Ends all event streams and rejects new ones. Other requests are still served. */
    @Override
    public void close() {
        streams.close();
        samplers.shutdownNow();
        asyncRequests.close();
        threads.close();
    }
}
