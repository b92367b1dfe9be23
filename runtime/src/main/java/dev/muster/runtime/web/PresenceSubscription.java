package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.foundation.threads.Platform;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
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

    static final Duration MAX_AGE = Duration.ofSeconds(60);

    /** The sessions of streams that have just ended for a renewal. A client that returns to this node continues one. */
    private static final Map<Source, Presence.Session> LINGERING = new ConcurrentHashMap<>();

    private final Source source;
    private final Presence topic;
    private final CompletableFuture<Boolean> lifetime = new CompletableFuture<>();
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

    /** The last element of a stream that has reached its maximum age. */
    enum Renewal {
        DUE
    }

    /** Joins a room for each subscriber. Without a maximum age, a stream lasts until it is canceled. */
    record Source(
            Presence topic,
            String key,
            Map<String, String> metadata,
            @Nullable Duration maxAge) implements Flow.Publisher<Object> {
        @Override
        public void subscribe(Flow.Subscriber<? super Object> subscriber) {
            new PresenceSubscription(this, subscriber).start();
        }
    }

    private PresenceSubscription(Source source, Flow.Subscriber<? super Object> subscriber) {
        this.source = source;
        this.topic = source.topic();
        this.subscriber = subscriber;
    }

    private void start() {
        Duration maxAge = source.maxAge();
        if (maxAge != null) { // The random part spreads the renewals of clients that have connected together.
            Duration age = maxAge.minusNanos(ThreadLocalRandom.current().nextLong(maxAge.toNanos() / 4));
            Object unused = Platform.Real.INSTANCE.orTimeout(lifetime, age).whenComplete((ended, expired) -> signal());
        }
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
            Presence.Session continued = LINGERING.remove(source);
            session = continued == null ? topic.join(source.key(), source.metadata()) : continued;
        }
        if (room == null) {
            room = PresenceRoom.addListener(topic, roomListener);
        }
        if (!session.renew()) { // The node has stopped. The browser reconnects when the stream ends.
            isEnded = true;
            subscriber.onComplete();
            return;
        }
        if (lifetime.isCompletedExceptionally()) {
            linger(session);
            session = null;
            isEnded = true;
            subscriber.onNext(Renewal.DUE);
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

    private void linger(Presence.Session ended) {
        boolean isOffered = LINGERING.putIfAbsent(source, ended) == null;
        Duration grace = Objects.requireNonNull(source.maxAge()).dividedBy(12);
        Object unused = Platform.Real.INSTANCE
                .orTimeout(new CompletableFuture<>(), grace)
                .whenComplete((never, expired) -> {
                    if (!isOffered || LINGERING.remove(source, ended)) {
                        runLogged(ended::close);
                    }
                });
    }

    private void leave() {
        lifetime.complete(true);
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
