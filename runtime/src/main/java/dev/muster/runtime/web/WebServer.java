package dev.muster.runtime.web;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A small HTTP server for {@link Routes}, built on the JDK's server. It limits threads, body size and accepted host
 * names, and reports errors as RFC 9457 problem documents. A node starts one if {@code muster.web-port} is set. The
 * server does not support TLS.
 *
 * <p>Handlers that may block run on a pool of 16 threads. Separate threads read the requests and run the
 * {@linkplain Routes#quick quick} handlers, so that health checks succeed even while all other handlers are blocked. A
 * client is disconnected if it takes more than ten seconds to send a request, or more than 30 seconds to read the
 * response.
 */
public final class WebServer implements AutoCloseable {
    /** The maximum size of a request body, 64 KiB. A request with a larger body gets status 413. */
    public static final int MAX_BODY_BYTES = 64 * 1024;

    /** How long a client may take to read a response. */
    static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final Logger LOG = OneLineLogger.of(WebServer.class);
    private static final long DRAIN_TIMEOUT_SECONDS = 5;
    private static final int HANDLER_THREADS = 16;
    private static final int MAX_QUEUED_REQUESTS = 256;

    /** Generous, because a client whose connection does not fit into the backlog retries only after a second. */
    private static final int BACKLOG = 1024;

    private final HttpServer server;
    private final Routes routes;
    private final HostPolicy policy;
    private final RequestReaderPool readers;
    private final ThreadPoolExecutor handlers;
    private final ThreadPoolExecutor operatorHandlers;
    private final Pages pages;

    /** The threads that are writing a response, with the time at which each began. */
    private final Map<Thread, Long> writeStartNanosByThread = new ConcurrentHashMap<>();

    private WebServer(HttpServer server, HostPolicy policy, Routes routes) {
        this.server = server;
        this.policy = policy;
        this.routes = routes;
        this.pages = new Pages(routes);
        NodeThreads threads = pages.threads();
        this.readers = new RequestReaderPool(threads.named("muster-web"));
        this.handlers = threads.newFixedPool(threads.named("muster-web-handler"), HANDLER_THREADS, MAX_QUEUED_REQUESTS);
        this.operatorHandlers =
                threads.newFixedPool(threads.named("muster-web-operator"), HANDLER_THREADS, MAX_QUEUED_REQUESTS);
    }

    /**
     * Starts a server, which the caller must close.
     *
     * @param host the address to listen on
     * @param port the port to listen on; 0 picks a free one
     * @param names the DNS names that are accepted in the Host and Origin headers, in addition to the address
     * @param routes the routes to serve, which must not change afterward
     * @throws IOException if the address cannot be bound
     */
    public static WebServer start(String host, int port, List<String> names, Routes routes) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(host, port), BACKLOG);
        WebServer web = new WebServer(server, HostPolicy.of(host, names), routes);
        server.setExecutor(web.readers);
        server.createContext("/", web::handleExchange);
        web.pages.scheduleOnTick(() -> web.disconnectStalledClients(System.nanoTime()));
        server.start();
        return web;
    }

    /** Returns the server's base URI, with the port that was actually bound. */
    public URI address() {
        return URI.create("http://" + policy.host().toUriHost() + ":"
                + server.getAddress().getPort());
    }

    /**
     * Begins a graceful shutdown. From now on, requests get status 503, except those for {@linkplain Routes#quick
     * quick} routes and event streams. Blocks until the requests in progress have finished, for at most five seconds.
     *
     * @throws InterruptedException if the thread is interrupted while waiting
     */
    public void drain() throws InterruptedException {
        handlers.shutdown();
        operatorHandlers.shutdown();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(DRAIN_TIMEOUT_SECONDS);
        handlers.awaitTermination(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        operatorHandlers.awaitTermination(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    /**
     * Stops listening, ends all event streams and interrupts running handlers. Returns within about a second. Call
     * {@link #drain} first to let requests in progress finish.
     */
    @Override
    public void close() {
        pages.close();
        server.stop(0);
        readers.close();
        handlers.shutdownNow().forEach(WebServer::abandon);
        operatorHandlers.shutdownNow().forEach(WebServer::abandon);
    }

    private static void abandon(Runnable queued) {
        if (queued instanceof HandlerTask task) {
            task.call.abandon();
        }
    }

    /**
     * Interrupts the threads whose client is too slow, which closes their channels. Closing the exchange instead would
     * wait for the blocked write.
     */
    void disconnectStalledClients(long nowNanos) {
        readers.interruptOverdueReaders(nowNanos);
        writeStartNanosByThread.forEach((writer, sinceNanos) -> {
            if (nowNanos - sinceNanos > RESPONSE_TIMEOUT_NANOS) {
                writer.interrupt();
            }
        });
    }

    /**
     * Reads a request and starts its response. No thread waits for the response: whichever ends it calls
     * {@link JdkExchange#finish}. If this method throws, the JDK's server drops the connection.
     */
    private void handleExchange(HttpExchange exchange) throws IOException {
        Runnable readTask = RequestReaderPool.currentTask();
        if (readTask == null || Thread.currentThread().isInterrupted()) {
            // JdkExchange.finish has found a pipelined request in the buffer of a broken connection.
            throw new IOException("the connection is being dropped");
        }
        try {
            readAndDispatch(exchange, new JdkExchange(exchange, readTask));
        } catch (RuntimeException | Error e) {
            LOG.warn("Failed to serve an HTTP request", e);
            throw new IOException("failed to serve an HTTP request", e);
        }
    }

    private void readAndDispatch(HttpExchange exchange, JdkExchange adapter) throws IOException {
        HttpCall call = new HttpCall(adapter, routes, policy.contentSecurityPolicy(), policy.names());
        WebResponse rejection = checkHostHeader(exchange, call);
        if (rejection != null) {
            call.reject(rejection);
            return;
        }
        if (!call.readRequest()) {
            return;
        }
        readers.markRequestRead();
        Executor pool = call.isForOperators() ? operatorHandlers : handlers;
        Executor executor = call.isQuick() ? Runnable::run : pool;
        try {
            executor.execute(new HandlerTask(call, adapter));
        } catch (RejectedExecutionException e) {
            call.abandon();
            String reason = handlers.isShutdown() ? "the node is closing" : "too many requests are already waiting";
            call.send(WebResponse.problem(503, reason).with("Retry-After", "5"));
        }
    }

    private final class HandlerTask implements Runnable {
        private final HttpCall call;
        private final JdkExchange adapter;

        HandlerTask(HttpCall call, JdkExchange adapter) {
            this.call = call;
            this.adapter = adapter;
        }

        @Override
        public void run() {
            runHandler(call, adapter);
        }
    }

    private void runHandler(HttpCall call, JdkExchange adapter) {
        try {
            Object unused = call.respond(
                            pages.streams(),
                            false,
                            () -> writeStartNanosByThread.put(Thread.currentThread(), System.nanoTime()))
                    .whenComplete((done, failure) -> adapter.finish());
        } catch (IOException e) {
            LOG.debug("An HTTP client disconnected: [{}]", e.toString());
            adapter.finish();
        } catch (Throwable e) {
            adapter.finish();
            LOG.warn("Failed to serve an HTTP request", e);
        } finally {
            writeStartNanosByThread.remove(Thread.currentThread());
        }
    }

    private @Nullable WebResponse checkHostHeader(HttpExchange exchange, HttpCall call) {
        String host = exchange.getRequestHeaders().getFirst("Host");
        if (host == null || host.isBlank()) {
            // Load balancers send health checks without a Host header. That is safe to allow, because a browser always
            // sends one.
            boolean isAllowed = host != null || exchange.getProtocol().equals("HTTP/1.0");
            return isAllowed && call.isProbe() ? null : WebResponse.problem(400, "the request has no Host header");
        }
        return policy.allowsHost(host)
                ? null
                : WebResponse.problem(
                        403,
                        "this node does not accept that host name; use its address, or add the name "
                                + "to muster.web-names");
    }
}
