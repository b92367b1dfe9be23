package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Update;
import dev.muster.sharding.bridge.ValueCodec;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Turns the elements of one subscription into the messages that {@link ServerSentEvents} describes.
 *
 * <p>It requests one element at a time, and only while its own subscriber has demand, so that a slow client of a watch
 * gets the newest reply instead of a buffered one. All signals to the subscriber come from {@link #drain}, which runs
 * on one thread at a time.
 */
final class EncodingSubscription implements Flow.Subscriber<Object>, Flow.Subscription {
    private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);
    private static final long MIN_RETRY_MILLIS = 500;
    private static final long MAX_RETRY_MILLIS = 3000;
    private static final int RETRY_FACTOR_AFTER_FAILURE = 30;

    /** All subscribers on a node get the same objects, so each is encoded once. */
    private static final WeakIdentityCache<ServerSentEvent> ENCODED = new WeakIdentityCache<>();

    /** They also get the same exception, so each is logged once. */
    private static final WeakIdentityCache<String> LOGGED = new WeakIdentityCache<>();

    private final Flow.Subscriber<? super ServerSentEvent> subscriber;
    private final boolean startsWithGap;

    /** Holds at most the opening message or one element, and a failure. */
    private final Queue<ServerSentEvent> ready = new ConcurrentLinkedQueue<>();

    private final AtomicLong demand = new AtomicLong();

    /** Starts at 1, so that nothing is sent until {@code onSubscribe} has returned. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private volatile Flow.@Nullable Subscription upstream;
    private volatile boolean isAwaitingElement;
    private volatile boolean isUpstreamDone;
    private volatile boolean isCanceled;
    private volatile boolean hasInvalidDemand;

    EncodingSubscription(Flow.Subscriber<? super ServerSentEvent> subscriber, boolean startsWithGap) {
        this.subscriber = Objects.requireNonNull(subscriber, "the subscriber must not be null");
        this.startsWithGap = startsWithGap;
    }

    /** Returns a random time for a browser to wait before it reconnects. */
    static Duration randomRetry() {
        return Duration.ofMillis(ThreadLocalRandom.current().nextLong(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS + 1));
    }

    void start(Flow.Publisher<?> values) {
        ready.add(new ServerSentEvent(null, null, null, randomRetry()));
        subscriber.onSubscribe(this);
        try {
            values.subscribe(this);
        } catch (Throwable thrown) {
            onError(thrown);
        }
        drain();
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        upstream = subscription;
        if (isCanceled) {
            subscription.cancel();
        }
        signal();
    }

    @Override
    public void onNext(Object element) {
        if (isUpstreamDone) {
            return;
        }
        try {
            ready.add(
                    startsWithGap && element instanceof Update.Started<?> started
                            ? encode(new Update.Gap<>(started.position(), Update.GapReason.UNKNOWN_POSITION))
                            : ENCODED.get(element, EncodingSubscription::encode));
        } catch (Throwable thrown) { // Encoding calls the accessors of user classes.
            cancelUpstream();
            onError(thrown);
            return;
        }
        isAwaitingElement = false;
        signal();
    }

    private static ServerSentEvent encode(Object element) {
        if (!(element instanceof Update<?> update)) {
            return new ServerSentEvent(null, null, toJson(element), null);
        }
        String id = update.position().toString();
        if (update instanceof Update.Item<?> item) {
            return new ServerSentEvent(id, null, toJson(item.value()), null);
        }
        return update instanceof Update.Gap<?> gap
                ? new ServerSentEvent(id, "gap", reasonJson(gap.reason().name()), null)
                : new ServerSentEvent(id, "started", "{}", null);
    }

    private static String toJson(Object value) {
        return Json.write(json -> ValueCodec.writeJson(json, value));
    }

    static String reasonJson(String reason) {
        return "{\"reason\":\"" + reason + "\"}";
    }

    @Override
    public void onError(Throwable failure) {
        if (!isUpstreamDone && !(failure instanceof NotOwner) && !(failure instanceof Overloaded)) {
            String reason = LOGGED.get(failure, unused -> logAndClassify(failure));
            ready.add(new ServerSentEvent(
                    null, "failed", reasonJson(reason), randomRetry().multipliedBy(RETRY_FACTOR_AFTER_FAILURE)));
        }
        onComplete();
    }

    private static String logAndClassify(Throwable failure) {
        if (failure instanceof RequestRejected) {
            LOG.info("Ended a stream of server-sent events because its query was rejected: [{}]", failure.getMessage());
            return "REJECTED";
        }
        LOG.warn("Ended a stream of server-sent events because its source failed", failure);
        return "ERROR";
    }

    @Override
    public void onComplete() {
        isUpstreamDone = true;
        signal();
    }

    @Override
    public void request(long count) {
        if (count <= 0) {
            hasInvalidDemand = true;
        } else {
            demand.accumulateAndGet(count, (left, right) -> left + right < 0 ? Long.MAX_VALUE : left + right);
        }
        signal();
    }

    @Override
    public void cancel() {
        isCanceled = true;
        cancelUpstream();
    }

    private void cancelUpstream() {
        Flow.Subscription current = upstream;
        if (current != null) {
            current.cancel();
        }
    }

    private void signal() {
        if (signals.getAndIncrement() == 0) {
            drain();
        }
    }

    private void drain() {
        try {
            for (int seen = signals.get(); seen != 0; seen = signals.addAndGet(-seen)) {
                deliverAndRequest();
            }
        } catch (Throwable thrown) {
            cancel();
            throw thrown;
        }
    }

    private void deliverAndRequest() {
        while (!isCanceled && demand.get() > 0 && !ready.isEmpty()) {
            demand.decrementAndGet();
            subscriber.onNext(ready.remove());
        }
        if (isCanceled) {
            return;
        }
        Flow.Subscription current = upstream;
        if (hasInvalidDemand) {
            cancel();
            subscriber.onError(new IllegalArgumentException("a subscriber must request a positive number of elements"));
        } else if (isUpstreamDone) {
            if (ready.isEmpty()) {
                isCanceled = true;
                subscriber.onComplete();
            }
        } else if (current != null && !isAwaitingElement && ready.isEmpty() && demand.get() > 0) {
            isAwaitingElement = true;
            current.request(1);
        }
    }
}
