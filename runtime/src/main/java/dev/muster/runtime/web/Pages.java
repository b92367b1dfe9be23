package dev.muster.runtime.web;

import dev.muster.membership.address.HostName;
import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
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
    private static final long TICK_INTERVAL_MILLIS = 200;

    private final Routes routes;
    private final List<HostName> names;
    private final ScheduledExecutorService ticker =
            Executors.newSingleThreadScheduledExecutor(daemonThreadFactory("muster-web-ticker"));

    /** Uses at most one thread per stream that has clients, so that a slow snapshot does not delay other streams. */
    private final ExecutorService samplers = Executors.newCachedThreadPool(daemonThreadFactory("muster-web-snapshot"));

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
        scheduleOnTick(() -> routes.streams().forEach(stream -> {
            stream.disconnectStalledClients(System.nanoTime());
            stream.refreshSnapshotAsync(samplers);
        }));
    }

    /**
     * Handles one request on the calling thread, and blocks until the response is complete. For an event stream, that
     * is when the client disconnects or this instance is closed.
     *
     * @throws IOException if reading the request or writing the response fails, for example because the client has
     *     disconnected
     */
    public void serve(Exchange exchange) throws IOException {
        HttpCall call = new HttpCall(exchange, routes, HostPolicy.SAME_ORIGIN_POLICY, names);
        if (call.readRequest()) {
            call.respond(() -> {}).join();
        }
    }

    /** Ends all event streams and rejects new ones. Other requests are still served. */
    @Override
    public void close() {
        ticker.shutdownNow();
        samplers.shutdownNow();
        routes.streams().forEach(EventStream::close);
    }

    /** Runs a task every {@value #TICK_INTERVAL_MILLIS} ms until this instance is closed. */
    @SuppressWarnings("FutureReturnValueIgnored") // the task catches every exception, and close() stops the ticker
    void scheduleOnTick(Runnable task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (Throwable e) { // anything that escapes would cancel all later runs
                if (!ticker.isShutdown()) {
                    LOG.warn("Periodic maintenance of web connections and event streams failed", e);
                }
            }
        };
        ticker.scheduleWithFixedDelay(guarded, TICK_INTERVAL_MILLIS, TICK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    static ThreadFactory daemonThreadFactory(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }
}
