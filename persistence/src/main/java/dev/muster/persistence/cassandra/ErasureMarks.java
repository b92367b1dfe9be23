package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.IndexEntry;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;

/**
 * Recognizes erasures in the heads of a persistence id's partitions. Thread safe.
 *
 * <p>The write that marks an erasure leaves a proof that no later write removes. It normally fills its partition, whose
 * head then keeps the generation's end as both the highest and the last deleted number. No other deletion changes a
 * partition and leaves it full. If the end lies in the same partition, the write raises {@link Head#openedAt} to it
 * instead, which nothing else does. Earlier releases leave only the first kind of proof.
 */
final class ErasureMarks {
    private final String persistenceId;
    private final PartitionStore partitions;
    private final long eventsPerPartition;

    ErasureMarks(String persistenceId, PartitionStore partitions, long eventsPerPartition) {
        this.persistenceId = persistenceId;
        this.partitions = partitions;
        this.eventsPerPartition = eventsPerPartition;
    }

    /** Returns the head with which an erasure replaces that of the last partition. */
    Head mark(Head head, long endSequenceNr) {
        boolean staysInPartition = endSequenceNr / eventsPerPartition == head.highestSequenceNr() / eventsPerPartition;
        return head.withHighestSequenceNr(endSequenceNr)
                .withOpenedAt(staysInPartition ? endSequenceNr : head.openedAt())
                .withDeletedTo(endSequenceNr);
    }

    /** Returns whether an erasure has filled a partition. */
    boolean isFilledByErasure(long partitionNr, Head head) {
        return isFull(partitionNr, head)
                && head.deletedTo() == head.highestSequenceNr()
                && Erasure.isErasureBoundary(head.deletedTo());
    }

    /** Returns false if another write has made an attempt impossible, or if it has already been applied. */
    CompletableFuture<Boolean> canStillBeApplied(ErasureAttempt attempt) {
        return partitions
                .readHead(partitionAfter(attempt.highestSequenceNr()))
                .thenApply(head ->
                        head.epoch() <= attempt.epoch() && head.highestSequenceNr() <= attempt.highestSequenceNr());
    }

    /** Waits until an attempt has been applied or no longer can be, and returns whether it was applied. */
    CompletableFuture<Boolean> awaitOutcome(ErasureAttempt attempt, long startSecond, AsyncClock clock) {
        return awaitOutcome(
                attempt.highestSequenceNr(),
                attempt.endSequenceNr(),
                epoch -> epoch == attempt.epoch(),
                new WriterWait(clock, startSecond));
    }

    /** Does the same for an attempt that was found in the event index. */
    CompletableFuture<Boolean> awaitOutcome(IndexEntry announced, AsyncClock clock) {
        return awaitOutcome(
                announced.lastSequenceNr(),
                announced.firstSequenceNr(),
                announced::isAnnouncedUnderEpoch,
                new WriterWait(clock, announced.second()));
    }

    private CompletableFuture<Boolean> awaitOutcome(
            long highestSequenceNr, long endSequenceNr, LongPredicate isWritersEpoch, WriterWait wait) {
        PartitionKey partition = partitionAfter(highestSequenceNr);
        return partitions.readHeadSerially(partition).thenCompose(head -> {
            if (head.highestSequenceNr() > highestSequenceNr || !isWritersEpoch.test(head.epoch())) {
                return completedFuture(head.openedAt() >= endSequenceNr
                        || (isFilledByErasure(partition.partitionNr(), head) && head.deletedTo() == endSequenceNr));
            }
            CompletableFuture<?> revoked =
                    wait.isOverdue() ? new Epochs(partitions).seal(partition, head) : completedFuture(true);
            return revoked.thenCompose(attempted -> wait.pause())
                    .thenCompose(paused -> awaitOutcome(highestSequenceNr, endSequenceNr, isWritersEpoch, wait));
        });
    }

    /**
     * Returns the end of the first erasure at or after a sequence number, if there is a proof of one.
     *
     * @param partitionNr the partition that contains, or would contain, that number
     */
    CompletableFuture<OptionalLong> findErasure(long partitionNr, long sequenceNr) {
        return findErasure(partitionNr, sequenceNr, 0);
    }

    private CompletableFuture<OptionalLong> findErasure(long partitionNr, long sequenceNr, long previousHighest) {
        return partitions.readHead(new PartitionKey(persistenceId, partitionNr)).thenCompose(head -> {
            long highest = head.highestSequenceNr();
            if (head.openedAt() > previousHighest && head.openedAt() >= sequenceNr) {
                return completedFuture(OptionalLong.of(head.openedAt()));
            }
            if (isFilledByErasure(partitionNr, head) && highest >= sequenceNr) {
                return completedFuture(OptionalLong.of(highest));
            }
            return isFull(partitionNr, head)
                    ? findErasure(highest / eventsPerPartition, sequenceNr, highest)
                    : completedFuture(OptionalLong.empty());
        });
    }

    private boolean isFull(long partitionNr, Head head) {
        return head.highestSequenceNr() / eventsPerPartition > partitionNr;
    }

    private PartitionKey partitionAfter(long highestSequenceNr) {
        return new PartitionKey(persistenceId, highestSequenceNr / eventsPerPartition);
    }
}
