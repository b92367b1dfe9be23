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
 * Routes that are ready to be served by any web server. That server decides who may connect, and by which names; the limits of requests, the token and
 * the refusal of other sites' pages are the same as with {@link WebServer}. Thread safe.
 */
public final class Pages implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Pages.class);
    private static final long TICK_INTERVAL_MILLIS = 200;

    private final Routes routes;
    private final List<HostName> names;
    private final ScheduledExecutorService ticker =
            Executors.newSingleThreadScheduledExecutor(daemonThreadFactory("muster-web-ticker"));

    /** At most a thread for each stream to which somebody listens: a snapshot that takes long holds up nobody else. */
    private final ExecutorService samplers = Executors.newCachedThreadPool(daemonThreadFactory("muster-web-snapshot"));

    /** Serves {@code routes}, which must not change afterward, with no additional names. */
    public Pages(Routes routes) {
        this(routes, List.of());
    }

    /**
     * Serves {@code routes}, which must not change afterward.
     *
     * @param names the host names whose pages may send requests even if a reverse proxy has replaced the Host header;
     *     a node passes {@code muster.web-names}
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
     * Answers one request, and returns when the answer is whole: for an event stream when the client has gone, or these pages are closed.
     *
     * @throws IOException if the client has gone before that
     */
    public void serve(Exchange exchange) throws IOException {
        HttpCall call = new HttpCall(exchange, routes, HostPolicy.SAME_ORIGIN_POLICY, names);
        if (call.readRequest()) {
            call.respond(() -> {}).join();
        }
    }

    /** Ends every event stream, and sends away who asks for one. Other requests are still answered. */
    @Override
    public void close() {
        ticker.shutdownNow();
        samplers.shutdownNow();
        routes.streams().forEach(EventStream::close);
    }

    /** Runs a task some times a second, until these pages are closed. */
    @SuppressWarnings("FutureReturnValueIgnored") // a tick catches whatever it meets; closing ends the ticker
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
