package dev.muster.sharding;

import dev.muster.membership.threads.ContextualFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;

/** Passes every element to a function, until its future is canceled or fails. */
final class FunctionSubscriber<T> implements Flow.Subscriber<T> {
    private final Consumer<? super T> action;
    private final CompletableFuture<Void> ended = new ContextualFuture<>();

    FunctionSubscriber(Consumer<? super T> action) {
        this.action = action;
    }

    CompletableFuture<Void> whenEnded() {
        return ended;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        CompletableFuture<?> unused = ended.whenComplete((none, failure) -> subscription.cancel());
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(T element) {
        try {
            action.accept(element);
        } catch (Throwable thrown) { // It is thrown again so that it is logged even if nobody looks at the future.
            ended.completeExceptionally(thrown);
            throw thrown;
        }
    }

    @Override
    public void onError(Throwable failure) {
        ended.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
        ended.complete(null);
    }
}
