package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The storage operations that {@link FencedLog} needs: event partitions with a head that supports compare-and-set.
 * There are no transactions across partitions.
 */
interface PartitionStore {
    /** Identifies one event partition of one persistence id. */
    record PartitionKey(String persistenceId, long partitionNr) {}

    /**
     * The key of an event's row.
     *
     * @param writeFirst the first sequence number of the row's write if that is provisional, and otherwise 0
     * @param writeLast the last one, likewise
     */
    record StoredRow(long sequenceNr, long epoch, long writeFirst, long writeLast) {
        /** Returns whether the row was inserted without a condition, so that a seal can void it. */
        boolean isProvisional() {
            return writeFirst > 0;
        }
    }

    /**
     * An atomic request to replace a partition's metadata (its head) and insert events, provided that the stored head
     * matches {@code before}. The events are stored under the fence epoch of the new head.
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

        /** Returns a future of this result, which has failed if the outcome is unknown. */
        CompletableFuture<UpdateResult> requireKnownOutcome() {
            return unknownOutcome == null ? completedFuture(this) : failedFuture(unknownOutcome);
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

    /** Applies the update if the stored head matches {@code update.before()}; otherwise changes nothing. */
    CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update);

    /** Returns this process's counter, or empty if the version of the tables allows only conditional writes. */
    CompletableFuture<Optional<TakeoverCounter>> ownTakeovers();

    /**
     * Inserts the rows of one write without a condition, each with the write's first and last number. Idempotent.
     * Completes with true, or fails with {@link UnknownOutcomeException} unless no row was or will be stored.
     */
    CompletableFuture<Boolean> insertProvisionalOrFail(
            PartitionKey partition, long epoch, List<SerializedEvent> events);

    /** Marks an epoch as closed, unless it is released or a later one is marked. */
    CompletableFuture<?> markClosed(PartitionKey partition, long epoch);

    /** Marks an epoch as released after its last sequence number, unless a later one is marked. */
    CompletableFuture<?> markReleased(PartitionKey partition, long epoch, long lastSequenceNr);

    /** Reads the takeover counter of a process, which starts at 0. */
    CompletableFuture<Long> readTakeovers(UUID writer);

    /** Raises the takeover counter of a process to a value, unless it is higher. */
    CompletableFuture<?> raiseTakeovers(UUID writer, long count);

    /** Returns whether the partition contains an event with this sequence number that was written under this epoch. */
    CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch);

    /**
     * Passes the rows above a sequence number to a visitor in descending order, until that returns false. It reads all
     * their columns, which leaves them whole on a quorum.
     */
    CompletableFuture<?> readRowsDescending(PartitionKey partition, long above, Predicate<StoredRow> needsMore);

    /** Returns the number of a late partition that this node has read before, or 0. It saves walking a long history. */
    default long recallPartition(String persistenceId) {
        return 0;
    }

    default void rememberPartition(PartitionKey partition) {}

    /** Removes the rows of deleted events up to a sequence number, inclusive. Completes with true or fails. */
    CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr);
}
