package dev.muster.runtime.consumer;

import dev.muster.persistence.EventOffset;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Where the events of a consumer go. All offsets are in their {@linkplain ShareLayout#toStoredOffset stored form}. Thread safe. */
interface ConsumerTarget<V> {
    /**
     * The result of a batch. It can end early without a failure, and the remaining events are then offered again.
     *
     * @param handledCount how many events were handled
     * @param newOffset the new offset; null if it has not changed
     * @param failure why the next event could not be handled
     */
    record BatchOutcome(
            int handledCount,
            @Nullable EventOffset newOffset,
            @Nullable Throwable failure) {}

    /** Returns the offset to continue from, which is the share's own unless the target stores one. */
    CompletionStage<EventOffset> readStartOffset(ShareId shareId, EventOffset shareOffset, BatchControl control);

    /** Replaces {@link EventOffset#START} with the first offset of a layout, if the target stores offsets. */
    CompletionStage<?> storeInitialOffset(ShareId shareId, EventOffset initialOffset, BatchControl control);

    /** Handles events in order until one fails or the batch must stop. The stage itself does not fail. */
    CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch);

    /** Ends the current run of a paused consumer: afterwards nothing of it takes effect, and its offsets are gone. */
    CompletionStage<?> endRun(String consumerKey);
}
