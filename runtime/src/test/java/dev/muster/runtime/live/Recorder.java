package dev.muster.runtime.live;

import dev.muster.sharding.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;

/** A subscriber that records everything, with unlimited demand unless it is created with less. */
public final class Recorder<T> implements Flow.Subscriber<T> {
    public final List<T> elements = new CopyOnWriteArrayList<>();
    public volatile Throwable failure;
    public volatile Flow.Subscription subscription;
    private final long demand;

    private Recorder(long demand) {
        this.demand = demand;
    }

    public static <T> Recorder<T> of(Flow.Publisher<T> publisher) {
        return of(publisher, Long.MAX_VALUE);
    }

    public static <T> Recorder<T> of(Flow.Publisher<T> publisher, long demand) {
        Recorder<T> recorder = new Recorder<>(demand);
        publisher.subscribe(recorder);
        return recorder;
    }

    @Override
    public void onSubscribe(Flow.Subscription newSubscription) {
        subscription = newSubscription;
        if (demand > 0) {
            subscription.request(demand);
        }
    }

    @Override
    public void onNext(T element) {
        elements.add(element);
    }

    @Override
    public void onError(Throwable cause) {
        failure = cause;
    }

    @Override
    public void onComplete() {
        failure = new AssertionError("a subscription never completes");
    }

    /** Returns the values of the items, and the reasons of the gaps. */
    public List<Object> valuesAndGaps() {
        List<Object> found = new ArrayList<>();
        for (T element : elements) {
            if (element instanceof Update.Item<?> item) {
                found.add(item.value());
            } else if (element instanceof Update.Gap<?> gap) {
                found.add(gap.reason());
            }
        }
        return found;
    }
}
