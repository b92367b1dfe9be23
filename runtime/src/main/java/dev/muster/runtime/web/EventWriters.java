package dev.muster.runtime.web;

import dev.muster.entities.foundation.threads.AdaptivePool;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.memory.HttpMemory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** The {@link EventWriter}s of one web server, with their pool, and a timer that runs while any is open. Thread safe. */
public final class EventWriters {
    private static final int MIN_THREADS = 2;
    private static final int MAX_THREADS = 1024;
    private static final Duration MAX_TICK_INTERVAL = Duration.ofMillis(500);

    private final IntFunction<Duration> keepAlive;
    private final long stallTimeoutNanos;
    private final Supplier<HttpMemory> memory;
    private final EventBytes bytes;
    private final AdaptivePool pool;
    private final Executor afterTickInterval;
    private final Set<EventWriter> open = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isTicking = new AtomicBoolean();

    private volatile boolean isStopped;

    /**
     * Creates an instance that has no thread until its first stream.
     *
     * @param keepAlive returns how long a stream may be silent, given how many are open
     * @param stallTimeout how long a client may accept no data
     */
    public EventWriters(
            IntFunction<Duration> keepAlive, Duration stallTimeout, Supplier<HttpMemory> memory, NodeThreads threads) {
        this.keepAlive = keepAlive;
        this.stallTimeoutNanos = stallTimeout.toNanos();
        this.memory = memory;
        this.bytes = new EventBytes(() -> memory.get().unsent());
        this.pool = new AdaptivePool("muster-events", MIN_THREADS, MAX_THREADS, threads);
        this.afterTickInterval = threads.delayed(Collections.min(
                List.of(MAX_TICK_INTERVAL, keepAlive.apply(0).dividedBy(4), stallTimeout.dividedBy(4))));
    }

    /** Creates a writer that does nothing until it is started. Drain it whenever the sink has become ready. */
    public EventWriter create(EventSink sink) {
        return new EventWriter(this, onReady -> sink, () -> {});
    }

    /**
     * Responds with a stream.
     *
     * @param onStalled runs if the client is disconnected because it has stopped reading
     */
    public EventWriter stream(
            Responder responder,
            Map<String, String> headers,
            Flow.Publisher<ServerSentEvent> events,
            Runnable onStalled) {
        EventWriter writer = new EventWriter(this, onReady -> responder.startStream(headers, onReady), onStalled);
        Object unused = responder.ended().thenRun(writer::onDisconnected);
        writer.start(events);
        return writer;
    }

    /**
     * Ends all streams after their current event, and new ones at once.
     *
     * @return a future that completes when their subscriptions are canceled
     */
    public CompletableFuture<Void> stop() {
        isStopped = true;
        List<EventWriter> writers = List.copyOf(open);
        writers.forEach(EventWriter::stop);
        return CompletableFuture.allOf(
                writers.stream().map(EventWriter::canceled).toArray(CompletableFuture<?>[]::new));
    }

    /** Like {@link #stop}, but does not wait for clients. */
    public void abort() {
        isStopped = true;
        open.forEach(EventWriter::abort);
    }

    /** Accepts new streams again. */
    public void resume() {
        isStopped = false;
    }

    public boolean isStopped() {
        return isStopped;
    }

    /** Aborts the streams, and ends the threads. */
    public void close() {
        abort();
        pool.shutdown();
    }

    /** Returns the pool for work that may block. */
    public Executor pool() {
        return pool;
    }

    EventBytes bytes() {
        return bytes;
    }

    long stallTimeoutNanos() {
        return stallTimeoutNanos;
    }

    void register(EventWriter writer) {
        open.add(writer);
        if (isStopped) {
            writer.stop();
        }
        scheduleTick();
    }

    void unregister(EventWriter writer) {
        open.remove(writer);
    }

    private void scheduleTick() {
        if (!open.isEmpty() && isTicking.compareAndSet(false, true)) {
            afterTickInterval.execute(this::tick);
        }
    }

    private void tick() {
        try {
            if (!open.isEmpty()) {
                memory.get().unsent().reclaim();
                long keepAliveNanos = keepAlive.apply(open.size()).toNanos();
                open.forEach(writer -> writer.tick(System.nanoTime(), keepAliveNanos));
            }
        } finally {
            isTicking.set(false);
            scheduleTick();
        }
    }
}
