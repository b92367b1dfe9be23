package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.PartitionStore.StoredRow;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.reading.ConsumerLog.Undecodable;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedValue;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/** Replays the events of one persistence id to a consumer, in order and page by page. Each instance is used once. */
final class CassandraReplay {
    private static final String SELECT_EVENTS = "SELECT ${row}, deleted_to FROM ${keyspace}.event"
            + CassandraPartitionStore.WHERE_PARTITION + " AND sequence_nr >= ? AND sequence_nr <= ?";

    private final CassandraSession session;
    private final Serialization serialization;
    private final String persistenceId;
    private final Consumer<PersistentRepr> consumer;
    private long remaining;
    private long maxBytes = Long.MAX_VALUE;
    private long bytesRead;
    private PageSize pageSize = PageSize.INITIAL;
    /**
     * Receives reports of missing sequence numbers. It is null unless this replay is a recovery that checks for them.
     */
    private @Nullable LostWriteRegistry lossRegistry;

    private long nextSequenceNr;
    private boolean isForEventLog;

    CassandraReplay(
            CassandraSession session,
            Serialization serialization,
            String persistenceId,
            long maxEvents,
            Consumer<PersistentRepr> consumer) {
        this.session = session;
        this.serialization = serialization;
        this.persistenceId = persistenceId;
        this.remaining = maxEvents;
        this.consumer = consumer;
    }

    /**
     * Replays the events that an entity's recovery needs, after {@code log} has locked out the previous writer. Fails
     * at the first missing sequence number, before delivering any later event, unless the operator has accepted that
     * loss in the configuration. Otherwise completes with true.
     */
    CompletableFuture<Boolean> replayForRecoveryOrFail(
            FencedLog log, long fromSequenceNr, long toSequenceNr, LostWriteRegistry lostWrites) {
        Tail tail = log.cachedLastPartition();
        lossRegistry = lostWrites;
        nextSequenceNr = fromSequenceNr;
        return replayUpToTailOrFail(log, tail, fromSequenceNr, toSequenceNr)
                .thenApply(replayed -> {
                    if (remaining > 0 && toSequenceNr >= tail.highestSequenceNr()) {
                        requireNoMissingEventsBefore(tail.highestSequenceNr() + 1);
                    }
                    return true;
                })
                .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof LostWritesException loss
                        ? failAsLostOrOutdatedSnapshot(loss, log, fromSequenceNr, lostWrites)
                        : failedFuture(failure));
    }

    /**
     * Handles events that were missing during a recovery, and always fails. If a newer owner of the entity deleted them
     * in the meantime, the failure is an {@link OutdatedSnapshotException}. Otherwise they are reported as lost.
     */
    private CompletableFuture<Boolean> failAsLostOrOutdatedSnapshot(
            LostWritesException loss, FencedLog log, long fromSequenceNr, LostWriteRegistry lostWrites) {
        return log.readDeletionWatermark(nextSequenceNr)
                .thenCompose(deletedTo -> deletedTo >= nextSequenceNr
                        ? failedFuture(new OutdatedSnapshotException(persistenceId, fromSequenceNr, deletedTo))
                        : lostWrites.<Boolean>reportLossOnFailure(failedFuture(loss)));
    }

    private void requireNoMissingEventsBefore(long sequenceNr) {
        LostWriteRegistry registry = lossRegistry;
        if (registry != null && sequenceNr > nextSequenceNr) {
            LostWritesException loss =
                    LostWritesException.ofMissingSequenceNumbers(persistenceId, nextSequenceNr, sequenceNr - 1);
            if (!registry.isAccepted(loss)) {
                throw loss;
            }
            registry.reportAndCheckIfAccepted(loss);
        }
    }

    /**
     * Replays an inclusive range of sequence numbers, reading no further than the partition {@code tail}. Completes
     * with true or fails.
     */
    CompletableFuture<Boolean> replayUpToTailOrFail(FencedLog log, Tail tail, long fromSequenceNr, long toSequenceNr) {
        return log.findPartitionUpTo(tail, fromSequenceNr)
                .thenCompose(first -> replayPartitionsOrFail(first, tail, fromSequenceNr, toSequenceNr));
    }

    /**
     * Replays one write for a reader of the event log, up to the event that reaches a number of bytes. An event that
     * cannot be deserialized gets an {@link Undecodable} payload, and one that its partition's head marks as deleted is
     * left out. Completes with true or fails.
     */
    CompletableFuture<Boolean> replayForEventLogOrFail(
            Tail partition, long fromSequenceNr, long toSequenceNr, long byteLimit) {
        isForEventLog = true;
        maxBytes = byteLimit;
        return replayPartitionsOrFail(partition, partition, fromSequenceNr, toSequenceNr);
    }

    /**
     * Replays an inclusive range of sequence numbers from an inclusive range of partitions. Completes with true or
     * fails.
     */
    private CompletableFuture<Boolean> replayPartitionsOrFail(
            Tail partition, Tail last, long fromSequenceNr, long toSequenceNr) {
        if (isFull() || fromSequenceNr > toSequenceNr) {
            return completedFuture(true);
        }
        PartitionKey key = new PartitionKey(persistenceId, partition.partitionNr());
        return PageBreaks.read(session.events(), key, fromSequenceNr, toSequenceNr)
                .thenCompose(ends -> replayRangesOrFail(partition, fromSequenceNr, ends))
                .thenCompose(replayed -> isFull() || partition.partitionNr() >= last.partitionNr()
                        ? completedFuture(true)
                        : readPartition(partition.partitionNr() + 1, last)
                                .thenCompose(next -> replayPartitionsOrFail(next, last, fromSequenceNr, toSequenceNr)));
    }

    private CompletableFuture<Tail> readPartition(long partitionNr, Tail last) {
        return partitionNr == last.partitionNr()
                ? completedFuture(last)
                : session.partitions()
                        .readHead(new PartitionKey(persistenceId, partitionNr))
                        .thenApply(head -> Tail.of(partitionNr, head));
    }

    private CompletableFuture<Boolean> replayRangesOrFail(
            Tail partition, long fromSequenceNr, NavigableSet<Long> ends) {
        Long end = ends.pollFirst();
        if (end == null || isFull()) {
            return completedFuture(true);
        }
        return replayPagesOrFail(partition, fromSequenceNr, end, null)
                .thenCompose(replayed -> replayRangesOrFail(partition, end + 1, ends));
    }

    private CompletableFuture<Boolean> replayPagesOrFail(
            Tail partition, long from, long to, @Nullable AsyncResultSet previous) {
        PageSize size = new PageSize((int) Math.min(pageSize.rows(), remaining));
        return session.events()
                .readPage(previous, size, SELECT_EVENTS, persistenceId, partition.partitionNr(), from, to)
                .thenComposeAsync(
                        page -> {
                            deliverPage(partition, page);
                            return !isFull() && page.hasMorePages()
                                    ? replayPagesOrFail(partition, from, to, page)
                                    : completedFuture(true);
                        },
                        session.executor());
    }

    /** Returns whether the replay has reached its limit of events or bytes. */
    boolean isFull() {
        return remaining <= 0 || bytesRead >= maxBytes;
    }

    long nextSequenceNr() {
        return nextSequenceNr;
    }

    long bytesRead() {
        return bytesRead;
    }

    private void deliverPage(Tail partition, AsyncResultSet page) {
        int rows = page.remaining();
        for (Row row : page.currentPage()) {
            if (isFull()) {
                return;
            }
            StoredRow stored = CassandraEventTable.parseRow(row);
            if (stored == null || !partition.isFinal(stored)) {
                continue;
            }
            long sequenceNr = stored.sequenceNr();
            if (BookkeepingEntries.isWrittenByEntity(
                    row.getInt("serializer_id"), row.getString("serializer_manifest"))) {
                requireNoMissingEventsBefore(sequenceNr);
            }
            if (!isForEventLog) {
                consumer.accept(decode(row));
            } else if (sequenceNr > row.getLong("deleted_to")) {
                consumer.accept(decodeOrDescribeFailure(row));
            }
            nextSequenceNr = sequenceNr + 1;
            remaining--;
            bytesRead += payloadBytes(row);
        }
        if (page.hasMorePages()) {
            pageSize = PageSize.of(page).nextAfter(rows, page.getExecutionInfo().getResponseSizeInBytes());
        }
    }

    private static long payloadBytes(Row row) {
        ByteBuffer payload = row.getBytesUnsafe("payload");
        return payload == null ? 0 : payload.remaining();
    }

    private PersistentRepr decodeOrDescribeFailure(Row row) {
        try {
            return decode(row);
        } catch (Exception | LinkageError failure) { // Pekko throws checked exceptions that it does not declare.
            return toPersistentRepr(row, new Undecodable(failure));
        }
    }

    private PersistentRepr decode(Row row) {
        SerializedValue payload = SerializedColumns.read(row, "serializer_id");
        PersistentRepr event = toPersistentRepr(row, payload.deserializeRequired(serialization));
        Object metadata = SerializedColumns.read(row, "metadata_serializer_id").deserialize(serialization);
        return metadata == null ? event : event.withMetadata(metadata);
    }

    private PersistentRepr toPersistentRepr(Row row, Object payload) {
        return PersistentRepr.apply(
                        payload,
                        row.getLong("sequence_nr"),
                        persistenceId,
                        row.getString("adapter_manifest"),
                        false,
                        ActorRef.noSender(),
                        row.getString("writer_uuid"))
                .withTimestamp(row.getLong("timestamp"));
    }
}
