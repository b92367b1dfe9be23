package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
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
 * <p>A slow client cannot delay the others. Each client has a queue of {@value #QUEUED_FRAMES} messages. If that
 * overflows, the client gets an event named {@code gap} in place of the oldest events. A client is disconnected if it
 * accepts no data for five seconds. Beyond the {@linkplain Routes#limitStreams limit of open streams}, new clients are
 * instructed to retry. This class is thread safe.
 */
public final class EventStream {
    /** The maximum number of clients of one route that {@link Pages#serve} accepts, because each blocks a thread. */
    public static final int MAX_CLIENTS = 64;
    /** The capacity of each client's queue. When the queue is full, a {@code gap} event replaces its oldest event. */
    public static final int QUEUED_FRAMES = 64;

    private static final ServerSentEvent GAP =
            new ServerSentEvent(null, "gap", EventEncoding.reasonJson("FELL_BEHIND"), null);

    private static final Logger LOG = OneLineLogger.of(EventStream.class);

    private final Supplier<String> snapshot;
    private final Function<WebRequest, AutoCloseable> onConnect;
    private final Set<ClientQueue> clients = ConcurrentHashMap.newKeySet();
    /**
     * The latest snapshots, for clients that connect later. Its monitor guards both publishing and registration, so
     * that a connecting client misses no snapshot.
     */
    private final EventFrameQueue latestSnapshots = new EventFrameQueue(QUEUED_FRAMES);

    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private final AtomicLong cutOff = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();

    @GuardedBy("this")
    private @Nullable String lastSnapshot;

    EventStream(Supplier<String> snapshot, Function<WebRequest, AutoCloseable> onConnect) {
        this.snapshot = snapshot;
        this.onConnect = onConnect;
    }

    /**
     * Sends an event to all connected clients, without waiting for them. If a client's queue is full, its oldest event
     * is dropped, and the client gets a {@code gap} event.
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

    /** Returns the total number of messages that were dropped from the queues of slow clients. */
    public long dropped() {
        return dropped.get();
    }

    private void broadcast(EventFrameQueue.Frame frame) {
        clients.forEach(client -> client.offer(frame));
    }

    StreamRoute toRoute() {
        return new StreamRoute((request, isOnSocket, pool) -> subscriber -> connect(request, subscriber), true, cutOff);
    }

    /** Runs on a thread that may block. The subscriber cancels only after this method has returned or thrown. */
    private void connect(WebRequest request, Flow.Subscriber<? super ServerSentEvent> subscriber) {
        ClientQueue client = new ClientQueue(subscriber);
        synchronized (latestSnapshots) {
            latestSnapshots.frames().forEach(client::offer);
            clients.add(client);
        }
        subscriber.onSubscribe(client);
        publishSnapshotIfChanged();
        client.session = onConnect.apply(request);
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

    /** The subscription of one {@link EventWriter}, whose {@code onNext} is safe to call under a lock. */
    private final class ClientQueue implements Flow.Subscription {
        private final Flow.Subscriber<? super ServerSentEvent> subscriber;
        private final EventFrameQueue queue = new EventFrameQueue(QUEUED_FRAMES);

        @GuardedBy("this")
        private long demand;

        @GuardedBy("this")
        private boolean hasGap;

        private volatile @Nullable AutoCloseable session;

        ClientQueue(Flow.Subscriber<? super ServerSentEvent> subscriber) {
            this.subscriber = subscriber;
        }

        synchronized void offer(EventFrameQueue.Frame frame) {
            long droppedBefore = queue.droppedCount();
            queue.offer(frame);
            if (queue.droppedCount() > droppedBefore) {
                hasGap = true;
                dropped.incrementAndGet();
            }
            deliver();
        }

        @Override
        public synchronized void request(long count) {
            demand += count;
            deliver();
        }

        @GuardedBy("this")
        private void deliver() {
            while (demand > 0 && queue.size() > 0) {
                ServerSentEvent next =
                        hasGap ? GAP : Objects.requireNonNull(queue.poll()).toEvent();
                hasGap = false;
                demand--;
                subscriber.onNext(next);
            }
        }

        @Override
        public void cancel() {
            AutoCloseable resource = session;
            try {
                if (resource != null) {
                    resource.close();
                }
            } catch (Exception e) {
                LOG.warn("Failed to close the resource of an event stream's client", e);
            } finally {
                clients.remove(this);
            }
        }
    }
}
