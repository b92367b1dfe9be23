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
 * One path of server-sent events and the clients that listen to it.
 *
 * <p>No client can hold up another: each has a queue of {@value #QUEUED_FRAMES} frames and a thread of its own, a snapshot
 * replaces the one that still waits, and a client that does not take a write for five seconds is cut off. More than
 * {@value #MAX_CLIENTS} clients are sent away, to come back after some seconds. Any thread may publish. Who comes, or comes back, gets the newest snapshot of each name first.
 */
public final class EventStream {
    /** How many clients one stream serves. */
    public static final int MAX_CLIENTS = 64;
    /** How many frames wait for one client before the oldest is dropped. */
    public static final int QUEUED_FRAMES = 64;

    static final String MEDIA_TYPE = "text/event-stream";

    /** After an error status a browser never comes back, after a stream that ends it does. */
    private static final String FULL_RESPONSE =
            ": this node serves " + MAX_CLIENTS + " clients of this stream already\nretry: 5000\n\n";

    private static final String CLOSED_RESPONSE = ": this node is closing\nretry: 5000\n\n";

    static final long WRITE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final Logger LOG = OneLineLogger.of(EventStream.class);

    private final Supplier<String> snapshot;
    private final Function<WebRequest, AutoCloseable> onConnect;
    private final List<EventStreamClient> clients = new CopyOnWriteArrayList<>();
    /** The newest snapshots, for who comes later; guarded by itself, so that nobody misses one while he comes. */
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

    /** Sends an event to everyone who listens now. Under overload the oldest waiting one is dropped. */
    public void publish(String name, String data) {
        broadcast(new EventFrameQueue.Frame(EventFrameQueue.Frame.Kind.EVENT, name, data));
    }

    /**
     * Sends a named snapshot to everyone who listens now, and to who comes later until there is a newer one; it replaces the waiting
     * snapshot of that name. Of more than {@value #QUEUED_FRAMES} names the oldest is forgotten.
     */
    public void publishSnapshot(String name, String data) {
        EventFrameQueue.Frame frame = new EventFrameQueue.Frame(EventFrameQueue.Frame.Kind.SNAPSHOT, name, data);
        synchronized (latestSnapshots) {
            latestSnapshots.offer(frame);
            broadcast(frame);
        }
    }

    /** How many clients listen. */
    public int clients() {
        return clients.size();
    }

    /** How many clients were cut off because they did not read. */
    public long cutOff() {
        return cutOff.get();
    }

    /** How many frames were dropped because a client was too slow for them. */
    public long dropped() {
        return dropped.get();
    }

    private void broadcast(EventFrameQueue.Frame frame) {
        clients.forEach(client -> client.offer(frame));
    }

    /**
     * Takes over a call, or ends it when there is no room. Does not wait for the client.
     *
     * @return ends when the client has gone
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

    /** Runs in the client's own thread: a snapshot may take long, and a request must not wait for it. */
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

    /** Has {@code sampler} look whether the snapshot has changed, and tell the clients if so; called some times a second. */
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

    /** Cuts off every client whose present write has lasted for too long. */
    void disconnectStalledClients(long nowNanos) {
        for (EventStreamClient client : clients) {
            if (client.isStalled(nowNanos, WRITE_TIMEOUT_NANOS)) {
                cutOff.incrementAndGet();
                client.stop();
            }
        }
    }

    /** Does not wait for a snapshot that is being taken. */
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
