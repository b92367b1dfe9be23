package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.log.OneLineLogger;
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
 * Sends one {@link EncodingSubscription} the elements of a {@link SharedSource} whenever it has demand. If its client is
 * present in a room, it also keeps that session open.
 *
 * <p>Joining, sending and leaving all happen in {@link #advance}, which runs on one thread at a time. A cancellation
 * during the join therefore takes effect right after it, and the session is closed exactly once.
 */
final class SharedSubscription implements Flow.Subscription {
    private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);

    static final Duration MAX_AGE = Duration.ofSeconds(60);

    /** The sessions of streams that have just ended for a renewal. A client that returns to this node continues one. */
    private static final Map<Seat, Presence.Session> LINGERING = new ConcurrentHashMap<>();

    private final Source source;

    private final CompletableFuture<Boolean> lifetime = new CompletableFuture<>();
    private final Flow.Subscriber<? super Object> subscriber;
    private final Runnable listener = this::signal;
    private final AtomicLong demand = new AtomicLong();

    /** Starts at 1, so that nothing happens until {@code onSubscribe} has returned. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private volatile boolean isEnded;
    private volatile boolean isRenewing;
    private Presence.@Nullable Session session;
    private @Nullable SharedSource<?> shared;

    /** Only identifies the last element, so that a stalled client does not keep an old one in memory. */
    private long sentVersion;

    /** The last element of a stream whose client should reconnect at once. */
    enum Renewal {
        DUE
    }

    /** The presence session that a stream keeps open. */
    record Seat(Presence topic, String key, Map<String, String> metadata) {}

    /** Subscribes to a shared source for each subscriber. Without a maximum age, a stream lasts until it is canceled. */
    record Source(
            SharedSource.Key data,
            @Nullable Seat seat,
            @Nullable Duration maxAge) implements Flow.Publisher<Object> {
        @Override
        public void subscribe(Flow.Subscriber<? super Object> subscriber) {
            new SharedSubscription(this, subscriber).start();
        }
    }

    private SharedSubscription(Source source, Flow.Subscriber<? super Object> subscriber) {
        this.source = source;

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

    /** Makes the session outlast this subscription for as long as its client needs to reconnect. */
    void expectRenewal() {
        isRenewing = true;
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
            } catch (Throwable thrown) { // The caller may be serving the other clients of the source.
                isEnded = true;
                runLogged(() -> subscriber.onError(thrown));
            }
            if (isEnded) {
                leave();
            }
        }
    }

    private void advance() {
        Seat seat = source.seat();
        if (seat != null && session == null) {
            Presence.Session continued = LINGERING.remove(seat);
            session = continued == null ? seat.topic().join(seat.key(), seat.metadata()) : continued;
        }
        if (shared == null) {
            shared = SharedSource.addListener(source.data(), listener);
        }
        if (shared.isEnded() || (session != null && !session.renew())) {
            isEnded = true;
            Exception failure = shared.failure();
            if (failure == null) { // The node has stopped. The browser reconnects when the stream ends.
                subscriber.onComplete();
            } else {
                subscriber.onError(failure);
            }
        } else if (seat != null && session != null && lifetime.isCompletedExceptionally()) {
            linger(seat, session);
            session = null;
            isEnded = true;
            subscriber.onNext(Renewal.DUE);
            subscriber.onComplete();
        } else if (demand.get() > 0) {
            SharedSource.Element next = shared.next(sentVersion, session == null ? null : session.entry());
            if (next != null) {
                sentVersion = next.version();
                demand.decrementAndGet();
                subscriber.onNext(next.value());
            }
        }
    }

    private void linger(Seat seat, Presence.Session ended) {
        boolean isOffered = LINGERING.putIfAbsent(seat, ended) == null;
        Duration grace = Objects.requireNonNullElse(source.maxAge(), MAX_AGE).dividedBy(12);
        Object unused = Platform.Real.INSTANCE
                .orTimeout(new CompletableFuture<>(), grace)
                .whenComplete((never, expired) -> {
                    if (!isOffered || LINGERING.remove(seat, ended)) {
                        runLogged(ended::close);
                    }
                });
    }

    private void leave() {
        lifetime.complete(true);
        SharedSource<?> followed = shared;
        Presence.Session openSession = session;
        shared = null;
        session = null;
        if (followed != null) {
            runLogged(() -> followed.removeListener(source.data(), listener));
        }
        Seat seat = source.seat();
        if (openSession != null && seat != null && isRenewing) {
            linger(seat, openSession);
        } else if (openSession != null) {
            runLogged(openSession::close);
        }
    }

    private void runLogged(Runnable action) {
        try {
            action.run();
        } catch (Throwable thrown) {
            LOG.warn("Failed to end a stream of presence or replicated data", thrown);
        }
    }
}
