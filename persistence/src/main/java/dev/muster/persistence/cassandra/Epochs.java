package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.Head.EpochState;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.StoredRow;
import dev.muster.persistence.cassandra.PartitionStore.UpdateResult;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Finds where an epoch ends, for the successor that takes it over and for readers. Thread safe.
 *
 * <p>The writer of an epoch stores its rows and then checks that the epoch is open ({@link ProvisionalWriter}). A
 * successor marks the epoch as closed and then reads the rows. Quorums overlap, so either the writer sees the mark or
 * the successor sees the whole write. A writer has one write in flight, so only its last one can be in doubt. One
 * conditional update, the <i>seal</i>, then ends the epoch and makes the successor's decision permanent.
 *
 * <p>A quorum read leaves the rows that it returns on a quorum. A reader that reads a whole write and then finds the
 * epoch open therefore has the same proof as the writer. ADR 13 has the full argument.
 */
final class Epochs {
    private final PartitionStore partitions;

    Epochs(PartitionStore partitions) {
        this.partitions = partitions;
    }

    /**
     * Stops the writer of a head's epoch from acknowledging further writes, and returns the head that seals the epoch.
     * The result is valid only as the replacement of exactly this head.
     */
    CompletableFuture<Head> close(PartitionKey partition, Head head) {
        UUID writer = head.writer();
        if (head.state() == EpochState.RELEASED) {
            return completedFuture(head.nextEpochAfter(Math.max(head.highestSequenceNr(), head.releasedAt())));
        }
        // A mark that already exists proves nothing, because its author may have died before it raised the counter.
        CompletableFuture<?> closed = writer == null
                ? completedFuture(true)
                : partitions
                        .markClosed(partition, head.epoch())
                        .thenCompose(marked -> partitions.readTakeovers(writer))
                        .thenCompose(count -> partitions.raiseTakeovers(writer, count + 1));
        return closed.thenCompose(done -> findLastWrite(partition, head)).thenApply(head::nextEpochAfter);
    }

    /** Makes one attempt to end a head's epoch, without starting one that has an owner. */
    CompletableFuture<UpdateResult> seal(PartitionKey partition, Head head) {
        return close(partition, head)
                .thenCompose(next -> partitions.compareAndSet(new HeadUpdate(partition, head, next, List.of())));
    }

    /** Returns a later head than that of a closed epoch, and seals the epoch unless somebody else does so first. */
    CompletableFuture<Head> awaitSeal(PartitionKey partition, long epoch) {
        return partitions
                .readHeadSerially(partition)
                .thenCompose(head -> head.epoch() == epoch
                        ? seal(partition, head)
                                .thenCompose(UpdateResult::requireKnownOutcome)
                                .thenCompose(attempted -> awaitSeal(partition, epoch))
                        : completedFuture(head));
    }

    /**
     * Extends a partition over its final provisional writes. The result includes every write that was acknowledged, or
     * found final by a reader, before the given head was read.
     */
    CompletableFuture<Tail> findFinalWrites(PartitionKey partition, Head head) {
        long partitionNr = partition.partitionNr();
        if (head.writer() == null || head.state() == EpochState.RELEASED) {
            return completedFuture(new Tail(partitionNr, head, Math.max(head.highestSequenceNr(), head.releasedAt())));
        }
        return findLastWrite(partition, head)
                .thenCompose(last -> partitions.readHead(partition).thenCompose(after -> {
                    if (!after.matches(head)) {
                        return completedFuture(Tail.of(partitionNr, after));
                    }
                    return after.state() == EpochState.CLOSED && last > head.highestSequenceNr()
                            ? awaitSeal(partition, head.epoch()).thenApply(later -> Tail.of(partitionNr, later))
                            : completedFuture(new Tail(partitionNr, after, last));
                }));
    }

    /**
     * Extends a partition without a writer over the rows that an earlier release wrote without the fence. A row above
     * the head can also be part of a conditional write that is being committed, which a serial read completes.
     */
    CompletableFuture<Tail> findUnfencedWrites(PartitionKey partition, Head head) {
        long partitionNr = partition.partitionNr();
        return findLastWrite(partition, head)
                .thenCompose(last -> last == head.highestSequenceNr()
                        ? completedFuture(Tail.of(partitionNr, head))
                        : partitions
                                .readHeadSerially(partition)
                                .thenApply(after -> after.matches(head)
                                        ? new Tail(partitionNr, head, last)
                                        : Tail.of(partitionNr, after)));
    }

    /** Returns the end of the last complete write of a head's epoch, or of the rows that were written without a fence. */
    private CompletableFuture<Long> findLastWrite(PartitionKey partition, Head head) {
        LastWriteSearch search = new LastWriteSearch(head);
        return partitions
                .readRowsDescending(partition, head.highestSequenceNr(), search::needsMore)
                .thenApply(done -> search.end);
    }

    /** Receives rows in descending order, until the last write has turned out to be complete or incomplete. */
    private static final class LastWriteSearch {
        private final Head head;
        private long end;
        private long expectedNr;

        LastWriteSearch(Head head) {
            this.head = head;
            this.end = head.highestSequenceNr();
        }

        boolean needsMore(StoredRow row) {
            if (head.writer() == null) {
                end = row.isProvisional() ? end : row.sequenceNr();
                return row.isProvisional();
            }
            if (!row.isProvisional() || row.epoch() != head.epoch()) {
                return true;
            }
            if (expectedNr == 0) {
                // The writer began this write only after it had acknowledged the previous one.
                end = Math.max(end, row.writeFirst() - 1);
                expectedNr = row.writeLast();
            }
            if (row.sequenceNr() != expectedNr) {
                return false;
            }
            if (row.sequenceNr() == row.writeFirst()) {
                end = row.writeLast();
                return false;
            }
            expectedNr--;
            return true;
        }
    }
}
