package dev.muster.runtime.web;

import dev.muster.runtime.http.HttpServer;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.ServerSettings;
import dev.muster.runtime.http.SocketPolicy;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A small HTTP/1.1 server for {@link Routes}. It limits threads, body size and accepted host names, and reports errors
 * as RFC 9457 problem documents. A node starts one if {@code muster.web-port} is set.
 *
 * <p>Handlers that may block run on a pool of 16 threads. Files, {@linkplain AsyncHandler asynchronous handlers} and
 * {@linkplain Routes#quick quick} handlers have other threads, so they are served even while all of those are blocked.
 * A connection occupies no thread.
 * A client is disconnected if it takes more than ten seconds to send a request, or more than 30 seconds to read the
 * response.
 */
public final class WebServer implements AutoCloseable {
    /** The maximum size of a request body, 64 KiB. A request with a larger body gets status 413. */
    public static final int MAX_BODY_BYTES = 64 * 1024;

    /** Generous, because browsers send the cookies of all ports of a host. */
    private static final int MAX_HEAD_BYTES = 256 * 1024;

    /** How many connections the server accepts in addition to its limit of event streams. */
    private static final int MAX_OTHER_CONNECTIONS = 10_000;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final Pages pages;
    private final RouteService service;
    private final HttpServer server;
    private final URI address;

    WebServer(
            String host,
            int port,
            List<String> names,
            Routes routes,
            ServerSettings settings,
            NodeSockets sockets,
            @Nullable Supplier<SSLEngine> tls)
            throws IOException {
        HostPolicy policy = HostPolicy.of(host, names);
        this.pages = new Pages(routes);
        this.service = new RouteService(routes, policy, pages);
        this.server = new HttpServer(settings, service, routes.memory(), sockets, tls);
        try {
            // A program that starts only this server keeps running until it is closed.
            boolean isDaemon = Thread.currentThread().isDaemon();
            int boundPort = server.listen(host, port, pages.threads(), "muster-web-io", isDaemon);
            this.address = URI.create(
                    (tls == null ? "http://" : "https://") + policy.host().toUriHost() + ":" + boundPort);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Starts a server for plain HTTP, which the caller must close.
     *
     * @param host the address to listen on
     * @param port the port to listen on; 0 picks a free one
     * @param names the DNS names that are accepted in the Host and Origin headers, in addition to the address
     * @param routes the routes to serve, which must not change afterward
     * @throws IOException if the address cannot be bound
     */
    public static WebServer start(String host, int port, List<String> names, Routes routes) throws IOException {
        return new WebServer(
                host, port, names, routes, settingsFor(routes, SocketPolicy.DIRECT), NodeSockets.standalone(), null);
    }

    static ServerSettings settingsFor(Routes routes, SocketPolicy sockets) {
        return new ServerSettings(
                () -> (long) routes.streamLimit().max() + MAX_OTHER_CONNECTIONS,
                MAX_HEAD_BYTES,
                MAX_BODY_BYTES,
                REQUEST_TIMEOUT,
                RESPONSE_TIMEOUT,
                IDLE_TIMEOUT,
                /* acceptsBareLineFeeds= */ true,
                sockets,
                ServerSettings.PING_INTERVAL);
    }

    /** Returns the server's base URI, with the port that was actually bound. */
    public URI address() {
        return address;
    }

    /**
     * Begins a graceful shutdown. From now on, requests get status 503, except those for {@linkplain Routes#quick
     * quick} routes, files and event streams. Blocks until
     * the requests in progress have finished, for at most five seconds.
     *
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    public void drain() throws InterruptedException {
        server.endKeepAlive();
        service.drain(DRAIN_TIMEOUT);
    }

    /**
     * Stops listening, ends all event streams and interrupts running handlers. Returns within about a second. Call
     * {@link #drain} first to let requests in progress finish.
     */
    @Override
    public void close() {
        pages.close();
        server.close();
        service.close();
    }

    void endStreams() {
        pages.streams().close();
    }
}
