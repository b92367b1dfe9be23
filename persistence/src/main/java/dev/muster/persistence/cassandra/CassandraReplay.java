package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.cassandra.FencedLog.Tail;
import dev.muster.persistence.plugin.BookkeepingEntries;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.plugin.SerializedValue;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/** Replays the events of one persistence id to a consumer, in order and page by page. Each instance is used once. */
final class CassandraReplay {
    private static final String SELECT_EVENTS =
            "SELECT sequence_nr, writer_uuid, adapter_manifest, timestamp, serializer_id,"
                    + " serializer_manifest, payload, metadata_serializer_id, metadata_manifest, metadata FROM ${keyspace}.event"
                    + " WHERE persistence_id = ? AND partition_nr = ? AND sequence_nr >= ? AND sequence_nr <= ?";

    private final CassandraSession session;
    private final Serialization serialization;
    private final String persistenceId;
    private final Consumer<PersistentRepr> consumer;
    private long remaining;
    /** Non-null only during a recovery that checks for holes in the sequence numbers. */
    private @Nullable LostWriteRegistry lossRegistry;

    private long nextSequenceNr;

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
     * Replays the events that a recovery needs, after {@code log} has acquired the fence. Fails at the first hole that
     * the operator has not accepted, before delivering any later event.
     */
    CompletableFuture<Boolean> replayForRecovery(
            FencedLog log, long fromSequenceNr, long toSequenceNr, LostWriteRegistry lostWrites) {
        Tail tail = log.tail();
        lossRegistry = log.isEveryWriteFenced() ? lostWrites : null;
        nextSequenceNr = fromSequenceNr;
        return replayUpToTail(log, tail, fromSequenceNr, toSequenceNr)
                .thenApply(replayed -> {
                    if (remaining > 0 && toSequenceNr >= tail.highestSequenceNr()) {
                        requireNoHoleBefore(tail.highestSequenceNr() + 1);
                    }
                    return true;
                })
                .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof LostWritesException loss
                        ? confirmLoss(loss, log, fromSequenceNr, lostWrites)
                        : failedFuture(failure));
    }

    /** Checks whether a later owner deleted the missing events during this replay, in which case they are not lost. */
    private CompletableFuture<Boolean> confirmLoss(
            LostWritesException loss, FencedLog log, long fromSequenceNr, LostWriteRegistry lostWrites) {
        return log.readDeletedTo(nextSequenceNr)
                .thenCompose(deletedTo -> deletedTo >= nextSequenceNr
                        ? failedFuture(new OutdatedSnapshotException(persistenceId, fromSequenceNr, deletedTo))
                        : lostWrites.<Boolean>reportLossOnFailure(failedFuture(loss)));
    }

    private void requireNoHoleBefore(long sequenceNr) {
        LostWriteRegistry registry = lossRegistry;
        if (registry != null && sequenceNr > nextSequenceNr) {
            LostWritesException loss = LostWritesException.ofHole(persistenceId, nextSequenceNr, sequenceNr - 1);
            if (!registry.isAccepted(loss)) {
                throw loss;
            }
            registry.report(loss);
        }
    }

    /** Replays an inclusive range of sequence numbers from a log whose last partition is known. */
    CompletableFuture<Boolean> replayUpToTail(FencedLog log, Tail tail, long fromSequenceNr, long toSequenceNr) {
        CompletableFuture<Long> first = fromSequenceNr > tail.head().openedAt()
                ? completedFuture(tail.partitionNr())
                : log.findPartitionNumber(fromSequenceNr);
        return first.thenCompose(number -> replayPartitions(number, tail.partitionNr(), fromSequenceNr, toSequenceNr));
    }

    /** Replays an inclusive range of sequence numbers from an inclusive range of partitions. */
    CompletableFuture<Boolean> replayPartitions(
            long partition, long lastPartition, long fromSequenceNr, long toSequenceNr) {
        if (remaining <= 0 || partition > lastPartition || fromSequenceNr > toSequenceNr) {
            return completedFuture(true);
        }
        return session.bind(SELECT_EVENTS, persistenceId, partition, fromSequenceNr, toSequenceNr)
                .thenCompose(query -> readPage(query, PageSize.INITIAL))
                .thenCompose(replayed -> replayPartitions(partition + 1, lastPartition, fromSequenceNr, toSequenceNr));
    }

    private CompletableFuture<Boolean> readPage(BoundStatement query, PageSize size) {
        return session.executeLargeRead(query.setPageSize(size.rows()))
                .thenComposeAsync(page -> deliverPage(query, size, page), session.executor());
    }

    private CompletableFuture<Boolean> deliverPage(BoundStatement query, PageSize size, AsyncResultSet page) {
        int rows = page.remaining();
        long bytes = 0;
        for (Row row : page.currentPage()) {
            if (remaining == 0) {
                return completedFuture(true);
            }
            long sequenceNr = row.getLong("sequence_nr");
            if (BookkeepingEntries.isWrittenByEntity(
                    row.getInt("serializer_id"), row.getString("serializer_manifest"))) {
                requireNoHoleBefore(sequenceNr);
            }
            consumer.accept(toPersistentRepr(row));
            nextSequenceNr = sequenceNr + 1;
            remaining--;
            bytes += payloadBytes(row);
        }
        return remaining > 0 && page.hasMorePages()
                ? readPage(query.setPagingState(page.getExecutionInfo().getPagingState()), size.nextAfter(rows, bytes))
                : completedFuture(true);
    }

    private static long payloadBytes(Row row) {
        ByteBuffer payload = row.getBytesUnsafe("payload");
        return payload == null ? 0 : payload.remaining();
    }

    private PersistentRepr toPersistentRepr(Row row) {
        SerializedValue payload = SerializedColumns.read(row, "serializer_id");
        PersistentRepr event = PersistentRepr.apply(
                        Objects.requireNonNull(payload.deserialize(serialization), "payload"),
                        row.getLong("sequence_nr"),
                        persistenceId,
                        row.getString("adapter_manifest"),
                        false,
                        ActorRef.noSender(),
                        row.getString("writer_uuid"))
                .withTimestamp(row.getLong("timestamp"));
        Object metadata = SerializedColumns.read(row, "metadata_serializer_id").deserialize(serialization);
        return metadata == null ? event : event.withMetadata(metadata);
    }
}
