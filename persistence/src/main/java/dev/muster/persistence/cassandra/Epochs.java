package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.Head.EpochState;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.StoredRow;
import dev.muster.persistence.cassandra.PartitionStore.UpdateResult;
import dev.muster.persistence.plugin.LostWritesException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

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
    private static final UUID UNKNOWN_WRITER = new UUID(0, 0);

    private final PartitionStore partitions;

    Epochs(PartitionStore partitions) {
        this.partitions = partitions;
    }

    /**
     * Stops the writer of a head's epoch from acknowledging further writes, and returns the head that seals the epoch.
     * The result is valid only as the replacement of exactly this head.
     *
     * <p>A row or a mark of a later epoch means that this head is outdated, or that the store has lost its successor.
     * The result then {@linkplain Head#skipsEpochAfter skips} those epochs, and proves the loss if it is applied.
     */
    CompletableFuture<Head> close(PartitionKey partition, Head head) {
        boolean isReleased = head.state() == EpochState.RELEASED;
        long above = Math.max(head.highestSequenceNr(), head.releasedAt());
        // Rows after a release show that its epoch was used twice.
        LaterRowSearch search =
                new LaterRowSearch(head.withHighestSequenceNr(above), head.epoch() + (isReleased ? 0 : 1));
        return stopWriter(partition, head)
                .thenCompose(stopped -> partitions.readRowsDescending(partition, above, search::needsMore))
                .thenCompose(read -> search.isFound || head.laterMarkedEpoch() > 0
                        ? skipLostEpochs(partition, head, search)
                        : completedFuture(head.nextEpochAfter(isReleased ? above : search.lastWrite.end)));
    }

    /** Is like {@link #close}, for the writer of a later epoch, which has found the store behind it. */
    CompletableFuture<Head> closeIgnoringLaterEpochs(PartitionKey partition, Head head) {
        return head.state() == EpochState.RELEASED
                ? completedFuture(head.nextEpochAfter(Math.max(head.highestSequenceNr(), head.releasedAt())))
                : stopWriter(partition, head)
                        .thenCompose(stopped -> findLastWrite(partition, head))
                        .thenApply(head::nextEpochAfter);
    }

    /** A mark that already exists proves nothing, because its author may have died before it raised the counter. */
    private CompletableFuture<?> stopWriter(PartitionKey partition, Head head) {
        UUID writer = head.writer();
        return writer == null || head.state() == EpochState.RELEASED
                ? completedFuture(true)
                : partitions
                        .markClosed(partition, head.epoch())
                        .thenCompose(marked -> partitions.readTakeovers(writer))
                        .thenCompose(count -> partitions.raiseTakeovers(writer, count + 1));
    }

    /**
     * Returns a head that keeps the complete writes of the lost epochs. The first row of each shows where its lost seal
     * had ended the earlier ones.
     */
    private CompletableFuture<Head> skipLostEpochs(PartitionKey partition, Head head, LaterRowSearch search) {
        long above = Math.max(head.highestSequenceNr(), head.releasedAt());
        NavigableMap<Long, Long> firstNrByEpoch = new ConcurrentSkipListMap<>();
        CompletableFuture<?> scanned = partitions.readRowsDescending(partition, above, row -> {
            if (search.isLater(row)) {
                firstNrByEpoch.merge(row.epoch(), row.writeFirst(), Math::min);
            }
            return true;
        });
        return scanned.thenCompose(done -> {
            Map.Entry<Long, Long> latest = firstNrByEpoch.lastEntry();
            long lastEpoch =
                    Math.max(Math.max(head.epoch() + 1, head.laterMarkedEpoch()), latest == null ? 0 : latest.getKey());
            CompletableFuture<Long> end = latest == null
                    ? completedFuture(search.lastWrite.end)
                    : findLastWrite(
                            partition,
                            new Head(latest.getKey(), latest.getValue() - 1, 0, 0).withWriter(UNKNOWN_WRITER));
            return end.thenApply(last -> {
                Map<Long, Long> seals = new TreeMap<>(head.seals());
                firstNrByEpoch.forEach((epoch, first) -> seals.merge(first - 1, epoch - 1, Math::max));
                seals.merge(last, lastEpoch, Math::max);
                return new Head(
                        lastEpoch + 1, last, head.openedAt(), head.deletedTo(), null, seals, EpochState.OPEN, 0);
            });
        });
    }

    /**
     * Makes one attempt to end a head's epoch, without starting one that has an owner. It fails if the store has lost a
     * later epoch, whose writer may still be running and could not be stopped. Only the next owner skips that epoch.
     */
    CompletableFuture<UpdateResult> seal(PartitionKey partition, Head head) {
        return close(partition, head)
                .thenCompose(next -> next.skipsEpochAfter(head)
                        ? partitions.readHeadSerially(partition).thenApply(current -> {
                            if (current.matches(head)) {
                                throw LostWritesException.ofActivation(
                                        partition.persistenceId(), next.highestSequenceNr());
                            }
                            return UpdateResult.rejected(current);
                        })
                        : partitions.compareAndSet(new HeadUpdate(partition, head, next, List.of())));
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

    /** Looks for rows of later epochs during a {@link LastWriteSearch}, and among the rest of an incomplete write. */
    private static final class LaterRowSearch {
        private final LastWriteSearch lastWrite;
        private final long minEpoch;
        private boolean isLastWriteFound;
        private boolean isFound;

        LaterRowSearch(Head head, long minEpoch) {
            this.lastWrite = new LastWriteSearch(head);
            this.minEpoch = minEpoch;
        }

        boolean isLater(StoredRow row) {
            return row.isProvisional() && row.epoch() >= minEpoch;
        }

        boolean needsMore(StoredRow row) {
            isFound = isLater(row);
            isLastWriteFound = isLastWriteFound || isFound || !lastWrite.needsMore(row);
            return !isFound && (!isLastWriteFound || row.sequenceNr() > lastWrite.end + 1);
        }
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
