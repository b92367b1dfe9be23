package dev.muster.runtime.consumer;

import dev.muster.persistence.EventOffset;
import java.util.concurrent.CompletableFuture;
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
    default CompletionStage<EventOffset> readStartOffset(
            ShareId shareId, EventOffset shareOffset, BatchControl control) {
        return CompletableFuture.completedFuture(shareOffset);
    }

    /** Replaces an offset with another form of the same position, if the target stores offsets. */
    default CompletionStage<?> replaceOffset(ShareId shareId, EventOffset from, EventOffset to, BatchControl control) {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns the largest number of events that {@link #handleBatch} gets at once. */
    default int maxBatchSize() {
        return 100;
    }

    /** Handles events in order until one fails or the batch must stop. The stage itself does not fail. */
    CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch);

    /** Advances past a batch of skipped events without running user code, if the target stores offsets. */
    default CompletionStage<?> storeAsHandled(EventBatch<?> batch) {
        return CompletableFuture.completedFuture(null);
    }

    /** Releases what the target holds for a share whose reader is closed and idle. Does not block. */
    default void release(ShareId shareId) {}

    /**
     * Ends the current run of a paused consumer by deleting any offsets that the target has stored.
     */
    default CompletionStage<?> endRun(String consumerKey) {
        return CompletableFuture.completedFuture(null);
    }
}
