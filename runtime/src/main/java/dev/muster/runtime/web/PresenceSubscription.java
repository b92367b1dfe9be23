package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.membership.log.OneLineLogger;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a presence session open for one {@link EncodingSubscription}, and sends it the newest list of members whenever
 * it has demand.
 *
 * <p>Joining, sending and leaving all happen in {@link #advance}, which runs on one thread at a time. A cancellation
 * during the join therefore takes effect right after it, and the session is closed exactly once.
 */
final class PresenceSubscription implements Flow.Subscription {
    private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);

    private final Presence topic;
    private final String key;
    private final Map<String, String> metadata;
    private final Flow.Subscriber<? super Object> subscriber;
    private final Runnable roomListener = this::signal;
    private final AtomicLong demand = new AtomicLong();

    /** Starts at 1, so that nothing happens until {@code onSubscribe} has returned. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private volatile boolean isEnded;
    private Presence.@Nullable Session session;
    private @Nullable PresenceRoom room;

    /** Only identifies the last list, so that a stalled client does not keep an old one in memory. */
    private long sentVersion;

    PresenceSubscription(
            Presence topic, String key, Map<String, String> metadata, Flow.Subscriber<? super Object> subscriber) {
        this.topic = topic;
        this.key = key;
        this.metadata = metadata;
        this.subscriber = subscriber;
    }

    void start() {
        subscriber.onSubscribe(this);
        drain();
    }

    @Override
    public void request(long count) {
        demand.addAndGet(count);
        signal();
    }

    @Override
    public void cancel() {
        isEnded = true;
        signal();
    }

    private void signal() {
        if (signals.getAndIncrement() == 0) {
            drain();
        }
    }

    private void drain() {
        for (int seen = signals.get(); seen != 0; seen = signals.addAndGet(-seen)) {
            try {
                if (!isEnded) {
                    advance();
                }
            } catch (Throwable thrown) { // The caller may be serving the other clients of the room.
                isEnded = true;
                runLogged(() -> subscriber.onError(thrown));
            }
            if (isEnded) {
                leave();
            }
        }
    }

    private void advance() {
        if (session == null) {
            session = topic.join(key, metadata);
        }
        if (room == null) {
            room = PresenceRoom.addListener(topic, roomListener);
        }
        if (!session.renew()) { // The node has stopped. The browser reconnects when the stream ends.
            isEnded = true;
            subscriber.onComplete();
            return;
        }
        PresenceRoom.Snapshot snapshot = room.snapshot();
        if (snapshot.version() != sentVersion
                && demand.get() > 0
                && snapshot.sessionIds().contains(session.entry().session())) {
            sentVersion = snapshot.version();
            demand.decrementAndGet();
            subscriber.onNext(snapshot.members());
        }
    }

    private void leave() {
        PresenceRoom enteredRoom = room;
        Presence.Session openSession = session;
        room = null;
        session = null;
        if (enteredRoom != null) {
            runLogged(() -> enteredRoom.removeListener(roomListener));
        }
        if (openSession != null) {
            runLogged(openSession::close);
        }
    }

    private void runLogged(Runnable action) {
        try {
            action.run();
        } catch (Throwable thrown) {
            LOG.warn("Failed to end a stream of the presence topic [{}]", topic.topic(), thrown);
        }
    }
}
