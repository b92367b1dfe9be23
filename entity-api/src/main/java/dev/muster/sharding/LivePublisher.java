package dev.muster.sharding;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;

/**
 * A publisher of live updates, as returned by {@link EntityRef#watch} and {@link Feed#after}. It never completes.
 * Subscribe to it like to any other {@link Flow.Publisher}, or pass a function to {@link #forEach}.
 *
 * @param <T> the type of the elements
 */
@FunctionalInterface
public interface LivePublisher<T> extends Flow.Publisher<T> {
    /**
     * Subscribes with a function, which is called for one element at a time, as described at {@link Feed}.
     *
     * <pre>{@code
     * CompletableFuture<Void> printing = order.watch(new Order.GetStatus()).forEach(System.out::println);
     * ...
     * printing.cancel(false);
     * }</pre>
     *
     * @return a future that stands for the subscription. Cancel it to unsubscribe. It fails if the subscription fails
     *     or the function throws, and never completes normally by itself
     */
    default CompletableFuture<Void> forEach(Consumer<? super T> action) {
        FunctionSubscriber<T> subscriber =
                new FunctionSubscriber<>(Objects.requireNonNull(action, "the action must not be null"));
        subscribe(subscriber);
        return subscriber.whenEnded();
    }
}
