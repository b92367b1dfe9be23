package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A stream of server-sent events on one path, together with its connected clients. Create one with
 * {@link Routes#events}.
 *
 * <p>The stream carries two kinds of messages. An <em>event</em> goes only to the clients that are connected when it is
 * published. A <em>snapshot</em> represents current state: a client that connects or reconnects first receives the
 * latest snapshot of each name.
 *
 * <p>A slow client cannot delay the others. Each client has its own thread and a queue of {@value #QUEUED_FRAMES}
 * messages, and is disconnected if a write blocks for five seconds. Beyond {@value #MAX_CLIENTS} clients, new ones are
 * instructed to retry in five seconds. This class is thread safe.
 */
public final class EventStream {
    /** The maximum number of clients that one stream serves concurrently. */
    public static final int MAX_CLIENTS = 64;
    /** The capacity of each client's queue. When the queue is full, its oldest event is dropped. */
    public static final int QUEUED_FRAMES = 64;

    static final String MEDIA_TYPE = "text/event-stream";

    /**
     * A rejected client gets status 200 and a stream that ends at once, because browsers reconnect after that but not
     * after an error status.
     */
    private static final String FULL_RESPONSE =
            ": this node serves " + MAX_CLIENTS + " clients of this stream already\nretry: 5000\n\n";

    private static final String CLOSED_RESPONSE = ": this node is closing\nretry: 5000\n\n";

    static final long WRITE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final Logger LOG = OneLineLogger.of(EventStream.class);

    private final Supplier<String> snapshot;
    private final Function<WebRequest, AutoCloseable> onConnect;
    private final List<EventStreamClient> clients = new CopyOnWriteArrayList<>();
    /**
     * The latest snapshots, for clients that connect later. Its monitor guards both publishing and registration, so
     * that a connecting client misses no snapshot.
     */
    private final EventFrameQueue latestSnapshots = new EventFrameQueue(QUEUED_FRAMES);

    private final AtomicInteger admittedCount = new AtomicInteger();
    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private final AtomicLong cutOff = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();
    private @Nullable String lastSnapshot;
    private volatile boolean isClosed;

    EventStream(Supplier<String> snapshot, Function<WebRequest, AutoCloseable> onConnect) {
        this.snapshot = snapshot;
        this.onConnect = onConnect;
    }

    /**
     * Sends an event to all connected clients, without waiting for them. If a client's queue is full, its oldest event
     * is dropped.
     *
     * @param name the event name, a non-empty single line
     * @param data the payload, which may have several lines
     * @throws IllegalArgumentException if the name is empty or contains a line break
     */
    public void publish(String name, String data) {
        broadcast(new EventFrameQueue.Frame(EventFrameQueue.Frame.Kind.EVENT, name, data));
    }

    /**
     * Sends a snapshot to all connected clients, and retains it for clients that connect later. It replaces any
     * retained or queued snapshot of the same name. Snapshots are retained for at most {@value #QUEUED_FRAMES} names;
     * beyond that, the oldest is discarded.
     *
     * @param name the event name, a non-empty single line
     * @param data the payload, which may have several lines
     * @throws IllegalArgumentException if the name is empty or contains a line break
     */
    public void publishSnapshot(String name, String data) {
        EventFrameQueue.Frame frame = new EventFrameQueue.Frame(EventFrameQueue.Frame.Kind.SNAPSHOT, name, data);
        synchronized (latestSnapshots) {
            latestSnapshots.offer(frame);
            broadcast(frame);
        }
    }

    /** Returns the number of connected clients. */
    public int clients() {
        return clients.size();
    }

    /** Returns the total number of clients that were disconnected because they stopped reading. */
    public long cutOff() {
        return cutOff.get();
    }

    /**
     * Returns the total number of messages that were dropped from the queues of slow clients. A client's drops are
     * added when it disconnects.
     */
    public long dropped() {
        return dropped.get();
    }

    private void broadcast(EventFrameQueue.Frame frame) {
        clients.forEach(client -> client.offer(frame));
    }

    /**
     * Connects a client, or turns it away if the stream is full or closed. Does not block on the client.
     *
     * @return a future that completes when the client has disconnected
     */
    CompletableFuture<Void> accept(HttpCall call, WebRequest request) throws IOException {
        if (admittedCount.incrementAndGet() > MAX_CLIENTS || isClosed) {
            admittedCount.decrementAndGet();
            call.send(WebResponse.of(200, MEDIA_TYPE, isClosed ? CLOSED_RESPONSE : FULL_RESPONSE));
            return CompletableFuture.completedFuture(null);
        }
        try {
            EventStreamClient client = new EventStreamClient(
                    call.startStream(MEDIA_TYPE), () -> onClientConnected(request), this::onClientDisconnected);
            register(client);
            return client.start();
        } catch (IOException | RuntimeException e) {
            admittedCount.decrementAndGet();
            throw e;
        }
    }

    /** Runs on the client's own thread, because taking a snapshot may be slow and must not block a request thread. */
    private AutoCloseable onClientConnected(WebRequest request) {
        publishSnapshotIfChanged();
        return onConnect.apply(request);
    }

    private void register(EventStreamClient client) {
        synchronized (latestSnapshots) {
            if (isClosed) {
                client.stop();
            }
            latestSnapshots.frames().forEach(client::offer);
            clients.add(client);
        }
    }

    private void onClientDisconnected(EventStreamClient client) {
        if (clients.remove(client)) {
            admittedCount.decrementAndGet();
            dropped.addAndGet(client.droppedFrames());
        }
    }

    /**
     * Takes a new snapshot on {@code sampler} and publishes it if it has changed. Does nothing without clients, or
     * while a refresh is still running.
     */
    void refreshSnapshotAsync(Executor sampler) {
        if (!clients.isEmpty() && isRefreshing.compareAndSet(false, true)) {
            sampler.execute(() -> {
                try {
                    publishSnapshotIfChanged();
                } finally {
                    isRefreshing.set(false);
                }
            });
        }
    }

    /** Disconnects every client whose current write has exceeded {@link #WRITE_TIMEOUT_NANOS}. */
    void disconnectStalledClients(long nowNanos) {
        for (EventStreamClient client : clients) {
            if (client.isStalled(nowNanos, WRITE_TIMEOUT_NANOS)) {
                cutOff.incrementAndGet();
                client.stop();
            }
        }
    }

    /** Disconnects all clients and rejects new ones, without waiting for a snapshot in progress. */
    void close() {
        synchronized (latestSnapshots) {
            isClosed = true;
            clients.forEach(EventStreamClient::stop);
        }
    }

    private synchronized void publishSnapshotIfChanged() {
        try {
            String current = snapshot.get();
            if (!current.equals(lastSnapshot)) {
                lastSnapshot = current;
                publishSnapshot("snapshot", current);
            }
        } catch (Throwable e) {
            LOG.warn("Failed to take a snapshot for an event stream", e);
        }
    }
}
