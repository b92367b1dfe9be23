package dev.muster.persistence.cassandra;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.plugin.SerializedEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What the fence needs of a store: partitions whose heads are changed by comparison, each by itself. */
interface PartitionStore {
    /** One partition of the events of one persistence id. */
    record PartitionKey(String persistenceId, long partitionNr) {}

    /** To replace the head of a partition and add events to it, all or nothing; the events count as written under the new epoch. */
    record HeadUpdate(PartitionKey partition, Head before, Head after, List<SerializedEvent> events) {
        public HeadUpdate {
            events = List.copyOf(events);
        }
    }

    /**
     * What became of a change.
     *
     * @param isApplied whether it was made
     * @param currentHead the head that stands there now
     * @param unknownOutcome if the store did not say: then it may have been made, or may be made later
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

    /** The head that stands there. A change that was cut short may show or not, and may show later. */
    CompletableFuture<Head> readHead(PartitionKey partition);

    /** The head that stands there after each change that was cut short has either been completed or become impossible. */
    CompletableFuture<Head> readHeadSerially(PartitionKey partition);

    /** Makes the change if the head is still the one before; otherwise changes nothing. */
    CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update);

    /** Adds events whatever the head is. Adding the same again changes nothing. */
    CompletableFuture<Boolean> insertUnfenced(PartitionKey partition, long epoch, List<SerializedEvent> events);

    /** Whether an event stands there that was written under an epoch. */
    CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch);

    /** The highest sequence number of the events that stand there; 0 if there are none. */
    CompletableFuture<Long> readHighestSequenceNr(PartitionKey partition);

    /** Takes the rows of deleted events away, up to a sequence number. */
    CompletableFuture<Boolean> deleteRows(PartitionKey partition, long toSequenceNr);
}
