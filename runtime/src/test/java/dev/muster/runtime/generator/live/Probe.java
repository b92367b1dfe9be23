package dev.muster.runtime.generator.live;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Flow;

/** A subscriber that checks each element as it arrives. A failed check fails the run, as in any subscriber of a kit. */
abstract class Probe<T> implements Flow.Subscriber<T> {
    final Set<LivePath> reached;
    final PlantedFault fault;
    private Flow.Subscription subscription;
    private long demand;
    private boolean isCanceled;

    Probe(Set<LivePath> reached, PlantedFault fault) {
        this.reached = reached;
        this.fault = fault;
    }

    /** Returns the publisher to which to subscribe, which continues where the previous subscription has ended. */
    abstract Flow.Publisher<T> open();

    abstract void check(T element);

    /** Checks that nothing is missing once the application has settled. */
    abstract void requireCaughtUp();

    /** Subscribes with an initial demand. */
    final void start(long initialDemand) {
        demand = 0;
        isCanceled = false;
        open().subscribe(this);
        request(initialDemand);
    }

    final void request(long count) {
        if (count > 0 && !isUnlimited()) {
            demand = count == Long.MAX_VALUE ? count : demand + count;
            subscription.request(count);
        }
    }

    final void cancel() {
        isCanceled = true;
        subscription.cancel();
    }

    final boolean isCanceled() {
        return isCanceled;
    }

    final boolean isUnlimited() {
        return demand == Long.MAX_VALUE;
    }

    final void require(boolean condition, String rule, Object... evidence) {
        if (!condition) {
            throw new AssertionError(rule + ": " + this + " " + Arrays.toString(evidence));
        }
    }

    final void countIf(boolean condition, LivePath path) {
        if (condition) {
            reached.add(path);
        }
    }

    @Override
    public final void onSubscribe(Flow.Subscription started) {
        subscription = started;
    }

    @Override
    public final void onNext(T element) {
        require(!isCanceled && demand > 0, "An element must have been requested", element);
        demand -= isUnlimited() ? 0 : 1;
        countIf(demand == 0, LivePath.SLOW_SUBSCRIBER);
        check(element);
    }

    @Override
    public final void onError(Throwable cause) {
        require(false, "A subscription must survive faults", cause);
    }

    @Override
    public final void onComplete() {
        require(false, "A subscription must not complete");
    }
}
