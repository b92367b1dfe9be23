package dev.muster.spring.sse;

import dev.muster.runtime.memory.HttpMemory;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;

/**
 * The application's open event streams. One thread sends all their keep-alive comments. The streams never end on their
 * own, so this bean ends them in the first phase of a shutdown, before the web server waits for its requests.
 */
final class ClientStreams implements SmartLifecycle, DisposableBean {
    static final String LAST_EVENT_ID = "Last-Event-ID";

    /** The second header keeps nginx from buffering the events. */
    static final Map<String, String> HEADERS = Map.of("Cache-Control", "no-store", "X-Accel-Buffering", "no");

    private final Duration stallTimeout;
    private final Supplier<HttpMemory> memory;
    private final Set<ClientStream> streams = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "muster-sse-keep-alive");
        thread.setDaemon(true);
        return thread;
    });

    /** Initially false, because the web server starts before this bean does. */
    private volatile boolean isStopped;

    ClientStreams(Duration keepAlive, Duration stallTimeout, Supplier<HttpMemory> memory) {
        this.memory = memory;
        this.stallTimeout = stallTimeout;
        long millis = keepAlive.toMillis();
        Future<?> unused = timer.scheduleWithFixedDelay(this::tick, millis, millis, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        if (!streams.isEmpty()) {
            memory.get().unsent().reclaim();
            streams.forEach(ClientStream::keepAlive);
        }
    }

    /** Creates a stream that does nothing until it is signaled or {@linkplain #register registered}. */
    ClientStream create(Connection connection) {
        return new ClientStream(connection, stallTimeout, memory.get().unsent(), timer, streams::remove);
    }

    /** Starts a stream's keep-alive comments, or ends it if the application is shutting down. */
    void register(ClientStream stream) {
        streams.add(stream);
        if (stream.isClosed()) {
            streams.remove(stream);
        } else if (isStopped) {
            stream.shutDown();
        }
    }

    @Override
    public void start() {
        isStopped = false;
    }

    @Override
    public void stop() {
        isStopped = true;
        streams.forEach(ClientStream::shutDown);
    }

    @Override
    public boolean isRunning() {
        return !isStopped;
    }

    @Override
    public void destroy() {
        timer.shutdownNow();
    }
}
