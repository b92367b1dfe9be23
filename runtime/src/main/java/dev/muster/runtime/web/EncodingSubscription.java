package dev.muster.runtime.web;

import dev.muster.entities.foundation.subscription.PositionedFeed;
import dev.muster.entities.foundation.subscription.SubscriptionFailures;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Turns the elements of one subscription into the messages that {@link ServerSentEvents} describes.
 *
 * <p>It requests one element at a time, and only while its own subscriber has demand, so that a slow client of a watch
 * gets the newest reply instead of a buffered one. All signals to the subscriber come from {@link #drain}, which runs
 * on one thread at a time.
 */
final class EncodingSubscription implements Flow.Subscriber<Object>, Flow.Subscription {
    private static final long MIN_RETRY_MILLIS = 500;
    private static final long MAX_RETRY_MILLIS = 3000;
    private static final int RETRY_FACTOR_AFTER_FAILURE = 30;

    private final Flow.Subscriber<? super ServerSentEvent> subscriber;
    private final EventEncoding encoding;
    private final SourceMarks marks;

    /** Items up to here are dropped. A topic would replay them for a position of another epoch. */
    private final FeedPosition floor;

    /** Holds at most the opening message or one element, with a gap, their marks and a failure. */
    private final Queue<ServerSentEvent> ready = new ConcurrentLinkedQueue<>();

    private final AtomicLong demand = new AtomicLong();

    /** Starts at 1, so that nothing is sent until {@code onSubscribe} has returned. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private volatile Flow.@Nullable Subscription upstream;

    /** The client's position, until the first element of a publisher that could not start there. */
    private volatile @Nullable FeedPosition lastSeen;

    private volatile boolean isAwaitingElement;
    private volatile boolean isUpstreamDone;
    private volatile boolean isCanceled;
    private volatile boolean hasInvalidDemand;
    private volatile boolean isRenewalDue;
    private volatile AccessCheck.@Nullable Schedule checks;

    EncodingSubscription(
            Flow.Subscriber<? super ServerSentEvent> subscriber,
            EventEncoding encoding,
            @Nullable FeedPosition lastSeen,
            FeedPosition floor,
            SourceMarks marks) {
        this.marks = marks;
        this.floor = floor;
        this.encoding = encoding;
        this.subscriber = Objects.requireNonNull(subscriber, "the subscriber must not be null");
        this.lastSeen = lastSeen;
    }

    /** Returns a random time for a browser to wait before it reconnects. */
    static Duration randomRetry() {
        return Duration.ofMillis(ThreadLocalRandom.current().nextLong(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS + 1));
    }

    /** Ends the stream with {@code renew} once a check does not pass. Call this before {@link #start}. */
    void checkAccess(AccessCheck check, Executor pool, Duration interval) {
        AccessCheck.Schedule schedule =
                new AccessCheck.Schedule(check, pool, interval, AccessCheck.TIMEOUT, this::renew);
        checks = schedule;
        schedule.scheduleNext();
    }

    private void renew() {
        isRenewalDue = true;
        if (upstream instanceof SharedSubscription shared) {
            shared.expectRenewal();
        }
        onComplete();
        cancelUpstream();
    }

    private void cancelChecks() {
        AccessCheck.Schedule schedule = checks;
        if (schedule != null) {
            schedule.cancel();
        }
    }

    void start(Flow.Publisher<?> values, @Nullable ServerSentEvent gap) {
        ready.add(new ServerSentEvent(null, null, null, randomRetry()));
        if (gap != null) {
            addWithMark(gap);
        }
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
        if (isCanceled || isRenewalDue) {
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
            enqueue(element);
        } catch (Throwable thrown) { // Encoding calls the accessors of user classes.
            cancelUpstream();
            onError(thrown);
            return;
        }
        isAwaitingElement = false;
        signal();
    }

    /** Reports a gap unless the first update continues where the client was. */
    private void enqueue(Object element) {
        if (element instanceof Update.Item<?> item && isExcluded(item.position())) {
            return;
        }
        FeedPosition seen = lastSeen;
        if (seen != null && element instanceof Update<?> update && !continues(update, seen)) {
            ready.add(encoding.encodeElement(new Update.Gap<>(seen, Update.GapReason.UNKNOWN_POSITION)));
        }
        lastSeen = null;
        addWithMark(encoding.encodeElement(element));
    }

    private void addWithMark(ServerSentEvent event) {
        ready.add(event);
        ServerSentEvent mark = marks.after(event);
        if (mark != null) {
            ready.add(mark);
        }
    }

    private boolean isExcluded(FeedPosition position) {
        return floor.sequenceNr() > 0
                && PositionedFeed.areComparable(position, floor)
                && position.sequenceNr() <= floor.sequenceNr();
    }

    private static boolean continues(Update<?> update, FeedPosition seen) {
        long expected = update instanceof Update.Item<?> ? seen.sequenceNr() + 1 : seen.sequenceNr();
        return update instanceof Update.Gap<?> || update.position().equals(new FeedPosition(seen.epoch(), expected));
    }

    /** Pages close their stream on {@code failed}, so a temporary failure only ends it, and the browser reconnects. */
    @Override
    public void onError(Throwable failure) {
        if (!isUpstreamDone && !SubscriptionFailures.isTemporary(failure)) {
            ready.add(new ServerSentEvent(
                    null,
                    "failed",
                    encoding.encodeFailure(failure),
                    randomRetry().multipliedBy(RETRY_FACTOR_AFTER_FAILURE)));
        }
        onComplete();
    }

    @Override
    public void onComplete() {
        isUpstreamDone = true;
        cancelChecks();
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
        cancelChecks();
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
            boolean renews = isRenewalDue;
            if (ready.isEmpty() && (!renews || demand.get() > 0)) {
                isCanceled = true;
                if (renews) {
                    subscriber.onNext(encoding.encodeElement(SharedSubscription.Renewal.DUE));
                }
                subscriber.onComplete();
            }
        } else if (current != null && !isAwaitingElement && ready.isEmpty() && demand.get() > 0) {
            isAwaitingElement = true;
            current.request(1);
        }
    }
}
