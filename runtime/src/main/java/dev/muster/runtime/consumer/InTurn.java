package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Calls a function for one event after the other. The share keeps the offset. */
final class InTurn<V> implements Target<V> {
    /** Handles one event. */
    @FunctionalInterface
    interface Handler<V> {
        CompletionStage<?> handle(Part part, long run, EntityEvent<V> event);
    }

    private final Executor executor;
    private final Handler<V> handler;

    /**
     * For a function.
     *
     * @param executor runs it, as it may block
     */
    InTurn(Executor executor, Handler<V> handler) {
        this.executor = executor;
        this.handler = handler;
    }

    @Override
    public CompletionStage<EventOffset> open(Part part, EventOffset stored) {
        return CompletableFuture.completedFuture(stored);
    }

    @Override
    public CompletionStage<Outcome> handle(Batch<V> batch) {
        return next(batch, 0);
    }

    private CompletionStage<Outcome> next(Batch<V> batch, int index) {
        EventOffset reached = index == 0 ? null : batch.events().get(index - 1).offset();
        if (index == batch.events().size() || batch.isOver().getAsBoolean()) {
            return CompletableFuture.completedFuture(new Outcome(reached, null));
        }
        batch.begins().accept(batch.events().get(index));
        return CompletableFuture.completedFuture(batch.events().get(index))
                .thenComposeAsync(
                        event -> Objects.requireNonNull(
                                        handler.handle(batch.part(), batch.run(), event),
                                        "the function must return a CompletionStage, returned null")
                                .thenApply(done -> event),
                        executor)
                .handle((done, failure) -> failure)
                .thenCompose(failure -> failure == null
                        ? next(batch, index + 1)
                        : CompletableFuture.completedFuture(new Outcome(reached, causeOf(failure))));
    }

    private static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    @Override
    public CompletionStage<?> forget(String consumer) {
        return CompletableFuture.completedFuture(null);
    }
}
