package dev.muster.persistence.view;

import dev.muster.persistence.reading.StoreReader.IdSource;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Reports which entities of a type have changed. It contains no data, because its reader loads the current state.
 * Thread safe, and never blocks.
 *
 * <p>Every committed event, state and erasure after an offset is reported at least once, by a change with the same or a
 * higher version, whichever node has written it. By then a read without the fence returns at least that version.
 */
public interface ChangeLog {
    int MAX_BATCH_SIZE = 1000;

    /**
     * A change of one entity.
     *
     * @param version its sequence number or revision after the change, or a lower bound of that
     * @param isErasure whether the entity had no data at exactly this version
     */
    record Change(String entityId, long version, boolean isErasure, Instant storedAt) {}

    /** Up to {@link #MAX_BATCH_SIZE} changes, and the offset that follows them. It may be empty. */
    record Batch(List<Change> changes, String offset) {}

    /** A live sequence of batches. */
    interface Feed {
        /**
         * Completes when there is another batch. The previous call must have completed. After a failure, which may be
         * an {@link InvalidOffsetException}, the feed is of no further use.
         */
        CompletableFuture<Batch> next();

        void cancel();
    }

    /** The changes after an offset are incomplete: it belongs to another store or history, or has been pruned. */
    final class InvalidOffsetException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public InvalidOffsetException(String message) {
            super(message);
        }
    }

    /**
     * Starts to record the changes of a type, unless that has happened, and returns an offset. Each write is either
     * reported after that offset, or is visible to reads and listings that start when the future has completed.
     */
    CompletableFuture<String> begin(String entityType, IdSource source);

    Feed follow(String entityType, IdSource source, String offset);

    /**
     * Deletes the records of changes that are no longer needed. Is called every few minutes, by any node.
     *
     * @param followedTypes the types that have views; the store may stop recording the others, and then rejects their
     *     offsets
     */
    CompletableFuture<?> prune(Set<String> followedTypes);
}
