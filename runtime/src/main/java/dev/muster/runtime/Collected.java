package dev.muster.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The elements that a subscription in an {@link ApplicationKit} has received. It grows while the application runs.
 *
 * <pre>{@code
 * Collected<Long> totals = app.collect(counter.watch(new Counter.Get()));
 * counter.await(new Counter.Add(3));
 * app.settle();
 * assertThat(totals.latest()).isEqualTo(3L);
 * }</pre>
 *
 * <p>Reading it does not run the application, so an invariant may do so. Not thread safe.
 *
 * @param <T> the type of the elements
 */
public final class Collected<T> {
    private final List<T> elements = new ArrayList<>();
    private Flow.@Nullable Subscription subscription;
    private @Nullable Throwable failure;
    private boolean isCanceled;

    private Collected() {}

    /** Subscribes with unlimited demand. {@code select} returns null for an element that is to be left out. */
    static <E, T> Collected<T> subscribe(Flow.Publisher<E> publisher, Function<E, @Nullable T> select) {
        Collected<T> collected = new Collected<>();
        publisher.subscribe(new Flow.Subscriber<E>() {
            @Override
            public void onSubscribe(Flow.Subscription started) {
                collected.subscription = started;
                if (collected.isCanceled) {
                    started.cancel();
                } else {
                    started.request(Long.MAX_VALUE);
                }
            }

            @Override
            public void onNext(E element) {
                T selected = select.apply(element);
                if (selected != null) {
                    collected.elements.add(selected);
                }
            }

            @Override
            public void onError(Throwable cause) {
                collected.failure = cause;
            }

            @Override
            public void onComplete() {}
        });
        return collected;
    }

    /**
     * Returns a copy of the elements so far, in order.
     *
     * @throws AssertionError if the subscription has failed
     */
    public List<T> elements() {
        requireNoFailure();
        return List.copyOf(elements);
    }

    /**
     * Returns the newest element.
     *
     * @throws AssertionError if the subscription has failed, or nothing has arrived
     */
    public T latest() {
        requireNoFailure();
        if (elements.isEmpty()) {
            throw new AssertionError("No element has arrived; run the application with settle() or advance(...) first");
        }
        return elements.get(elements.size() - 1);
    }

    /** Returns the exception that has ended the subscription, if there is one. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    /** Ends the subscription. The elements remain readable. */
    public void cancel() {
        if (subscription != null) {
            subscription.cancel();
        }
        isCanceled = true;
    }

    private void requireNoFailure() {
        if (failure != null) {
            throw new AssertionError("The subscription has failed with " + failure, failure);
        }
    }
}
