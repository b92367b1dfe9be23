package dev.muster.persistence.cassandra;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.cassandra.FencedLog.Tail;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The storage operations that {@link FencedLog} needs: event partitions with a head that supports compare-and-set.
 * There are no transactions across partitions.
 */
interface PartitionStore {
    /** Identifies one event partition of one persistence id. */
    record PartitionKey(String persistenceId, long partitionNr) {}

    /**
     * An atomic request to replace a partition's metadata (its head) and insert events, provided that the stored head
     * equals {@code before}. The events are stored under the fence epoch of the new head.
     */
    record HeadUpdate(PartitionKey partition, Head before, Head after, List<SerializedEvent> events) {
        public HeadUpdate {
            events = List.copyOf(events);
        }
    }

    /**
     * The outcome of a compare-and-set: applied, rejected or unknown.
     *
     * @param isApplied whether the update is known to have been applied
     * @param currentHead the head after the attempt
     * @param unknownOutcome non-null if the outcome is unknown, in which case the update may have been applied or may
     *     still be applied
     */
    record UpdateResult(
            boolean isApplied, Head currentHead, @Nullable UnknownOutcomeException unknownOutcome) {
        static UpdateResult applied(HeadUpdate update) {
            return new UpdateResult(true, update.after(), null);
        }

        static UpdateResult rejected(Head currentHead) {
            return new UpdateResult(false, currentHead, null);
        }

        static UpdateResult unknownOutcome(UnknownOutcomeException cause) {
            return new UpdateResult(false, Head.NONE, cause);
        }
    }

    /**
     * Reads a partition's metadata with a plain read. An interrupted conditional update may or may not be visible, and
     * may become visible later.
     */
    CompletableFuture<Head> readHead(PartitionKey partition);

    /**
     * Reads a partition's metadata at serial consistency, so that every interrupted conditional update has either been
     * completed or been ruled out.
     */
    CompletableFuture<Head> readHeadSerially(PartitionKey partition);

    /** Returns the first of these partitions that has a head, or {@link Tail#NEW}. The numbers ascend. */
    CompletableFuture<Tail> readFirstPresent(String persistenceId, List<Long> partitionNrs);

    /** Applies the update if the stored head equals {@code update.before()}; otherwise changes nothing. */
    CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update);

    /**
     * Inserts events without checking ownership or updating the partition's metadata. Idempotent. Completes with true
     * or fails.
     */
    CompletableFuture<Boolean> insertUnfencedOrFail(PartitionKey partition, long epoch, List<SerializedEvent> events);

    /** Returns whether the partition contains an event with this sequence number that was written under this epoch. */
    CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch);

    /** Returns the highest sequence number among the partition's rows, or 0 if none is above the given one. */
    CompletableFuture<Long> readHighestSequenceNr(PartitionKey partition, long above);

    /** Returns the number of a late partition that this node has read before, or 0. It saves walking a long history. */
    default long recallPartition(String persistenceId) {
        return 0;
    }

    default void rememberPartition(PartitionKey partition) {}

    /** Removes the rows of deleted events up to a sequence number, inclusive. Completes with true or fails. */
    CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr);
}
