package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * A target that calls a handler for one event at a time and waits for its stage before starting the next. It stores no
 * offsets; the share stores them in its own state.
 */
final class SequentialTarget<V> implements ConsumerTarget<V> {
    @FunctionalInterface
    interface EventHandler<V> {
        CompletionStage<?> handle(EventBatch<V> batch, EntityEvent<V> event);
    }

    private final Executor executor;
    private final EventHandler<V> eventHandler;

    SequentialTarget(Executor executor, EventHandler<V> eventHandler) {
        this.executor = executor;
        this.eventHandler = eventHandler;
    }

    @Override
    public CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch) {
        CompletableFuture<BatchOutcome> outcome = new CompletableFuture<>();
        scheduleFrom(batch, 0, outcome);
        return outcome;
    }

    private void scheduleFrom(EventBatch<V> batch, int startIndex, CompletableFuture<BatchOutcome> outcome) {
        try {
            executor.execute(() -> handleEventsFrom(batch, startIndex, outcome));
        } catch (RejectedExecutionException nodeStopped) {
            outcome.complete(batch.toOutcome(startIndex, null));
        }
    }

    /**
     * Handles the events from an index onward. The loop stays on the current thread as long as the handler returns
     * completed stages.
     */
    private void handleEventsFrom(EventBatch<V> batch, int startIndex, CompletableFuture<BatchOutcome> outcome) {
        int handledCount = startIndex;
        while (handledCount < batch.events().size() && batch.control().tryAdvanceTo(handledCount)) {
            CompletableFuture<?> call = invokeHandler(batch, batch.events().get(handledCount));
            if (!call.isDone() || call.isCompletedExceptionally()) {
                int index = handledCount;
                // Unlike whenComplete, handle does not wrap the failure, which would call its toString().
                CompletionStage<?> unused = call.handle((done, failure) -> {
                    if (failure != null) {
                        return outcome.complete(batch.toOutcome(index, ConsumerFailures.unwrap(failure)));
                    }
                    scheduleFrom(batch, index + 1, outcome);
                    return true;
                });
                return;
            }
            handledCount++;
        }
        outcome.complete(batch.toOutcome(handledCount, null));
    }

    private CompletableFuture<?> invokeHandler(EventBatch<V> batch, EntityEvent<V> event) {
        BatchControl control = batch.control();
        control.beginEvent(event);
        return control.callAbortably(() -> eventHandler.handle(batch, event));
    }
}
