package dev.muster.entities.foundation.subscription;

import dev.muster.membership.log.MdcSnapshots;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.FeedPosition;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One subscriber of a {@link SharedFeed}. It has no buffer, only a position, and takes elements from the feed as its
 * demand allows. It runs as a task of its own, on one thread at a time, so it can delay no other subscriber.
 */
final class FeedSubscription<T> implements Flow.Subscription, Runnable {
    private static final Logger LOG = OneLineLogger.of(FeedSubscription.class);

    /** After this many elements the task yields its thread. */
    private static final int MAX_ELEMENTS_PER_RUN = 256;

    /**
     * The signals that the task has not looked at yet. It starts at 1, so that nothing precedes {@code onSubscribe}.
     */
    private final AtomicInteger signals = new AtomicInteger(1);

    private final AtomicLong demand = new AtomicLong();

    /** Null once the subscription has ended, so that a canceled subscriber can be garbage collected. */
    private volatile Flow.@Nullable Subscriber<? super T> subscriber;

    private volatile @Nullable SharedFeed<T> feed;
    private volatile @Nullable Throwable failure;

    /** Where the subscriber is in the feed. Guarded by the feed's lock. */
    private final Cursor cursor;

    FeedSubscription(Flow.Subscriber<? super T> subscriber, @Nullable FeedPosition start) {
        this.subscriber = subscriber;
        this.cursor = new Cursor(start);
    }

    Cursor cursor() {
        return cursor;
    }

    boolean hasDemand() {
        return demand.get() > 0;
    }

    void attach(SharedFeed<T> newFeed) {
        feed = newFeed;
    }

    /** Calls {@code onSubscribe} on the current thread, and then lets the task run. */
    void start() {
        try {
            Objects.requireNonNull(subscriber).onSubscribe(this);
        } catch (Throwable thrown) {
            onSubscriberFailed(thrown);
        }
        schedule();
    }

    @Override
    public void request(long count) {
        if (count <= 0) {
            fail(new IllegalArgumentException(
                    "a subscriber must request a positive number of elements (rule 3.9), requested " + count));
        } else {
            demand.accumulateAndGet(count, (left, right) -> left + right < 0 ? Long.MAX_VALUE : left + right);
            signal();
        }
    }

    @Override
    public void cancel() {
        subscriber = null;
        SharedFeed<T> current = feed;
        if (current != null) {
            current.remove(this);
        }
    }

    void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
        signal();
    }

    /** Makes the task look for a new element, unless the subscriber could not take it anyway. */
    void signal() {
        if ((demand.get() > 0 || failure != null) && signals.getAndIncrement() == 0) {
            schedule();
        }
    }

    private void schedule() {
        SharedFeed<T> current = feed;
        if (current == null) {
            run(); // The subscription was refused, so this only reports the failure.
        } else {
            current.execute(this);
        }
    }

    @Override
    public void run() {
        int seen = signals.get();
        for (int delivered = 0; delivered < MAX_ELEMENTS_PER_RUN; delivered++) {
            if (!deliverNext()) {
                seen = signals.addAndGet(-seen);
                if (seen == 0) {
                    return;
                }
            }
        }
        schedule();
    }

    private boolean deliverNext() {
        Flow.Subscriber<? super T> target = subscriber;
        Throwable cause = failure;
        SharedFeed<T> source = feed;
        if (target == null) {
            return false;
        }
        try {
            if (cause != null) {
                cancel();
                target.onError(cause);
                return false;
            }
            T element = source == null || demand.get() == 0 ? null : source.take(this);
            if (element == null) {
                return false;
            }
            demand.updateAndGet(left -> left == Long.MAX_VALUE ? left : left - 1);
            Map<String, String> earlierMdc = MdcSnapshots.take();
            try {
                target.onNext(element);
            } finally {
                MdcSnapshots.restore(earlierMdc);
            }
            return true;
        } catch (Throwable thrown) {
            onSubscriberFailed(thrown);
            return false;
        }
    }

    private void onSubscriberFailed(Throwable thrown) {
        cancel();
        SharedFeed<T> source = feed;
        LOG.warn(
                "Canceled a subscriber of {} because it threw an exception",
                source == null ? "a feed" : source.entity(),
                thrown);
    }
}
