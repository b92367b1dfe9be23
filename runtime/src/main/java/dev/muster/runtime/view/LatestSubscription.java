package dev.muster.runtime.view;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Delivers the newest value to one subscriber, as its demand allows and on one thread at a time, so that a slow
 * subscriber delays only itself. Thread safe.
 */
final class LatestSubscription<T> implements Flow.Subscription {
    private static final Logger LOG = OneLineLogger.of(LatestSubscription.class);

    private final Executor executor;
    private final Consumer<LatestSubscription<T>> onEnded;

    /** Null once the subscription has ended. */
    @GuardedBy("this")
    private Flow.@Nullable Subscriber<? super T> subscriber;

    @GuardedBy("this")
    private @Nullable T offered;

    @GuardedBy("this")
    private boolean isDelivered = true;

    @GuardedBy("this")
    private @Nullable Throwable failure;

    @GuardedBy("this")
    private long demand;

    /** Starts as true, so that nothing precedes {@code onSubscribe}. */
    @GuardedBy("this")
    private boolean isDelivering = true;

    LatestSubscription(
            Flow.Subscriber<? super T> subscriber, Executor executor, Consumer<LatestSubscription<T>> onEnded) {
        this.subscriber = subscriber;
        this.executor = executor;
        this.onEnded = onEnded;
    }

    /** Calls {@code onSubscribe} on the current thread. */
    void start(Flow.Subscriber<? super T> target) {
        call(() -> target.onSubscribe(this));
        synchronized (this) {
            isDelivering = false;
            deliverIfPossible();
        }
    }

    /** Replaces the value to deliver, unless it is the same instance as the previous one. */
    @SuppressWarnings("ReferenceEquality")
    synchronized void offer(T value) {
        if (value != offered) {
            offered = value;
            isDelivered = false;
            deliverIfPossible();
        }
    }

    synchronized void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        deliverIfPossible();
    }

    synchronized boolean hasEnded() {
        return subscriber == null;
    }

    @Override
    public synchronized void request(long count) {
        if (count <= 0) {
            fail(new IllegalArgumentException(
                    "a subscriber must request a positive number of elements (rule 3.9), requested " + count));
        } else {
            demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            deliverIfPossible();
        }
    }

    @Override
    public void cancel() {
        synchronized (this) {
            subscriber = null;
            offered = null;
        }
        onEnded.accept(this);
    }

    @GuardedBy("this")
    private void deliverIfPossible() {
        if (!isDelivering && subscriber != null && (failure != null || (!isDelivered && demand > 0))) {
            isDelivering = true;
            executor.execute(this::deliver);
        }
    }

    private void deliver() {
        Flow.Subscriber<? super T> target;
        Throwable cause;
        T value;
        synchronized (this) {
            target = subscriber;
            cause = failure;
            value = offered;
            isDelivered = true;
            demand -= demand == Long.MAX_VALUE ? 0 : 1;
        }
        if (target != null && cause != null) {
            cancel();
            call(() -> target.onError(cause));
        } else if (target != null && value != null) {
            call(() -> target.onNext(value));
        }
        synchronized (this) {
            isDelivering = false;
            deliverIfPossible();
        }
    }

    private void call(Runnable callback) {
        try {
            callback.run();
        } catch (Throwable thrown) { // A subscriber is user code.
            cancel();
            LOG.warn("Canceled a subscriber of a view because it threw: [{}]", Failures.describe(thrown));
        }
    }
}
