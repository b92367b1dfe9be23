package dev.muster.runtime.consumer;

import dev.muster.persistence.EventOffset;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a consumer's events, such as an SQL database or a user function. All offsets are in their
 * {@linkplain ShareLayout#toStoredOffset stored form}. Thread safe.
 */
interface ConsumerTarget<V> {
    /**
     * The result of handling a batch. A batch can end early without a failure, in which case the remaining events are
     * offered again.
     *
     * @param handledCount the number of events that were handled
     * @param newOffset the new offset, or null if it has not changed
     * @param failure the reason why the next event could not be handled, or null if no event failed
     */
    record BatchOutcome(
            int handledCount,
            @Nullable EventOffset newOffset,
            @Nullable Throwable failure) {}

    /**
     * Returns the offset to continue from. This is the offset in the share's own state, unless the target stores
     * offsets itself.
     */
    CompletionStage<EventOffset> readStartOffset(ShareId shareId, EventOffset shareOffset, BatchControl control);

    /** Replaces an offset with another form of the same position, if the target stores offsets. */
    CompletionStage<?> replaceOffset(ShareId shareId, EventOffset from, EventOffset to, BatchControl control);

    /** Handles events in order until one fails or the batch must stop. The stage itself does not fail. */
    CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch);

    /** Advances past a batch of skipped events without running user code, if the target stores offsets. */
    CompletionStage<?> storeAsHandled(EventBatch<?> batch);

    /**
     * Ends the current run of a paused consumer by deleting any offsets that the target has stored.
     */
    CompletionStage<?> endRun(String consumerKey);
}
