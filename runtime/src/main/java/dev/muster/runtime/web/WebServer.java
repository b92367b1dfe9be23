package dev.muster.runtime.web;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The JDK's HTTP server with the bounds a node needs: few threads, small bodies, known hosts, and errors that say what is
 * wrong as problem documents. A request can be refused in many ways, but none of them reaches past this class.
 *
 * <p>Requests are read, and {@link Routes#quick quick} ones answered, by other threads than those of the handlers that may block: a node whose
 * pages all wait still says that it lives. A client that does not take its answer in time loses its connection.
 */
public final class WebServer implements AutoCloseable {
    /** The largest request body that is read; a longer one gets 413. */
    public static final int MAX_BODY_BYTES = 64 * 1024;

    /** How long a client may take to read an answer. */
    static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final Logger LOG = OneLineLogger.of(WebServer.class);
    private static final long DRAIN_TIMEOUT_SECONDS = 5;
    private static final int HANDLER_THREADS = 16;
    private static final int MAX_QUEUED_REQUESTS = 256;

    /** A connection for which there is no room is tried again by its client only after a second. */
    private static final int BACKLOG = 1024;

    private final HttpServer server;
    private final Routes routes;
    private final HostPolicy policy;
    private final RequestReaderPool readers = new RequestReaderPool(Pages.daemonThreadFactory("muster-web"));
    private final ThreadPoolExecutor handlers = newHandlerPool();
    private final Pages pages;

    /** The threads that write an answer, and since when. */
    private final Map<Thread, Long> writeStartNanosByThread = new ConcurrentHashMap<>();

    private WebServer(HttpServer server, HostPolicy policy, Routes routes) {
        this.server = server;
        this.policy = policy;
        this.routes = routes;
        this.pages = new Pages(routes);
    }

    private static ThreadPoolExecutor newHandlerPool() {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                HANDLER_THREADS,
                HANDLER_THREADS,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(MAX_QUEUED_REQUESTS),
                Pages.daemonThreadFactory("muster-web-handler"));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /**
     * Binds and serves.
     *
     * @param host the address to bind
     * @param port the port to bind; 0 takes a free one
     * @param names the DNS names by which clients may ask, beside the address
     * @param routes what to answer; must not change any more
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

    /** Where the server listens. */
    public URI address() {
        return URI.create("http://" + policy.host().toUriHost() + ":"
                + server.getAddress().getPort());
    }

    /** Refuses new requests but the quick ones, and gives those that have begun five seconds to finish. */
    public void drain() throws InterruptedException {
        handlers.shutdown();
        handlers.awaitTermination(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Stops listening and ends every event stream; returns within about a second. */
    @Override
    public void close() {
        pages.close();
        server.stop(0);
        readers.close();
        handlers.shutdownNow();
    }

    /** An interrupt closes the channel that a thread writes to; closing the exchange would itself wait for the write. */
    void disconnectStalledClients(long nowNanos) {
        readers.interruptOverdueReaders(nowNanos);
        writeStartNanosByThread.forEach((writer, sinceNanos) -> {
            if (nowNanos - sinceNanos > RESPONSE_TIMEOUT_NANOS) {
                writer.interrupt();
            }
        });
    }

    /**
     * The JDK's server releases a broken connection only if this method throws. After {@link HttpExchange#close} alone,
     * it keeps the connection's buffers forever. So the thread stays here until the response has ended, even if another
     * thread writes it. The limits on handlers and event streams bound the number of such threads.
     */
    private void handleExchange(HttpExchange exchange) throws IOException {
        try {
            readAndDispatch(exchange);
        } catch (RuntimeException | Error e) {
            LOG.warn("Failed to serve an HTTP request", e);
            throw new IOException("failed to serve an HTTP request", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the server is closing", e);
        }
    }

    private void readAndDispatch(HttpExchange exchange) throws IOException, InterruptedException {
        JdkExchange adapter = new JdkExchange(exchange);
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
        Executor executor = call.isQuick() ? Runnable::run : handlers;
        CountDownLatch ended = new CountDownLatch(1);
        try {
            executor.execute(() -> runHandler(call, ended));
        } catch (RejectedExecutionException e) {
            String reason = handlers.isShutdown() ? "the node is closing" : "too many requests are already waiting";
            call.send(WebResponse.problem(503, reason).with("Retry-After", "5"));
            return;
        }
        readers.awaitResponse(ended);
        if (!adapter.isComplete()) {
            throw new IOException("the response was not sent completely");
        }
    }

    private void runHandler(HttpCall call, CountDownLatch ended) {
        try {
            Object unused = call.respond(() -> writeStartNanosByThread.put(Thread.currentThread(), System.nanoTime()))
                    .whenComplete((done, failure) -> ended.countDown());
        } catch (IOException e) {
            LOG.debug("An HTTP client disconnected: [{}]", e.toString());
            ended.countDown();
        } catch (Throwable e) {
            ended.countDown();
            LOG.warn("Failed to serve an HTTP request", e);
        } finally {
            writeStartNanosByThread.remove(Thread.currentThread());
        }
    }

    private @Nullable WebResponse checkHostHeader(HttpExchange exchange, HttpCall call) {
        String host = exchange.getRequestHeaders().getFirst("Host");
        if (host == null || host.isBlank()) {
            // Load balancers ask so whether a node is ready; a browser, which a foreign page could use, always names a
            // host.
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
