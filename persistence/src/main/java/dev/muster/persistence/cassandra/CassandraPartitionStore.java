package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.Statement;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.cassandra.FencedLog.Tail;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedEvent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link PartitionStore} on the {@code event} table, using lightweight transactions on its static columns.
 */
final class CassandraPartitionStore implements PartitionStore {
    private static final String WHERE_PARTITION = " WHERE persistence_id = ? AND partition_nr = ?";
    private static final String SELECT_HEAD =
            "SELECT owner_epoch, highest, opened_at, deleted_to FROM ${keyspace}.event" + WHERE_PARTITION + " LIMIT 1";
    private static final String SELECT_HEADS =
            "SELECT partition_nr, owner_epoch, highest, opened_at, deleted_to FROM ${keyspace}.event WHERE persistence_id = ? AND partition_nr IN ? PER PARTITION LIMIT 1 LIMIT 2";
    private static final String UPDATE_HEAD =
            "UPDATE ${keyspace}.event SET owner_epoch = ?, highest = ?, opened_at = ?, deleted_to = ?" + WHERE_PARTITION
                    + " IF owner_epoch = ? AND highest = ? AND opened_at = ? AND deleted_to = ?";
    private static final String INSERT_EVENT =
            "INSERT INTO ${keyspace}.event (persistence_id, partition_nr, sequence_nr, epoch,"
                    + " writer_uuid, adapter_manifest, timestamp, serializer_id, serializer_manifest, payload,"
                    + " metadata_serializer_id, metadata_manifest, metadata) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

    /**
     * Every read of a head goes on to the first live row, through all deleted ones. Row 0 ends that at once. Its write
     * time beats the deletions of earlier releases, which have no lower bound.
     */
    private static final String DELETE_ROWS = "BEGIN UNLOGGED BATCH " + PageBreaks.INSERT_ROW
            + " VALUES (?, ?, 0, 0) USING TIMESTAMP " + (Erasure.TIMESTAMP_MICROS + 1)
            + "; DELETE FROM ${keyspace}.event USING TIMESTAMP " + Erasure.TIMESTAMP_MICROS + WHERE_PARTITION
            + " AND sequence_nr > 0 AND sequence_nr <= ?; APPLY BATCH";

    private static final int MAX_REMEMBERED_PARTITIONS = 10_000;

    private final CassandraSession session;
    private final Map<String, Long> latePartitions = new ConcurrentHashMap<>();

    CassandraPartitionStore(CassandraSession session) {
        this.session = session;
    }

    @Override
    public CompletableFuture<Head> readHead(PartitionKey partition) {
        return session.execute(SELECT_HEAD, partition.persistenceId(), partition.partitionNr())
                .thenApply(CassandraPartitionStore::parseHead);
    }

    @Override
    public CompletableFuture<Head> readHeadSerially(PartitionKey partition) {
        return session.bind(SELECT_HEAD, partition.persistenceId(), partition.partitionNr())
                .thenCompose(session::executeSerialRead)
                .thenApply(CassandraPartitionStore::parseHead);
    }

    @Override
    public CompletableFuture<Tail> readFirstPresent(String persistenceId, List<Long> partitionNrs) {
        return session.queryAllRows(SELECT_HEADS, persistenceId, partitionNrs)
                .thenApply(rows -> rows.stream()
                        .map(row -> Tail.of(row.getLong("partition_nr"), parseHead(row)))
                        .filter(found -> !found.head().equals(Head.NONE))
                        .min(Comparator.comparingLong(Tail::partitionNr))
                        .orElse(Tail.NEW));
    }

    @Override
    public CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update) {
        PartitionKey partition = update.partition();
        CompletableFuture<BoundStatement> head = session.bind(UPDATE_HEAD, bindValuesForHeadUpdate(update));
        CompletableFuture<? extends Statement<?>> all = update.events().isEmpty()
                ? head
                : head.thenCompose(first -> bindInserts(
                                partition, update.after().epoch(), update.events())
                        .thenApply(rest -> BatchStatement.newInstance(BatchType.UNLOGGED, first)
                                .addAll(rest)));
        return all.thenCompose(statement ->
                        session.executeConditional(statement, "an update of [" + partition.persistenceId() + "]"))
                .thenApply(result ->
                        result.wasApplied() ? UpdateResult.applied(update) : UpdateResult.rejected(parseHead(result)))
                .exceptionallyCompose(
                        failure -> PluginFutures.unwrap(failure) instanceof UnknownOutcomeException unknownOutcome
                                ? CompletableFuture.completedFuture(UpdateResult.unknownOutcome(unknownOutcome))
                                : CompletableFuture.failedFuture(failure));
    }

    @Override
    public CompletableFuture<Boolean> insertUnfencedOrFail(
            PartitionKey partition, long epoch, List<SerializedEvent> events) {
        return bindInserts(partition, epoch, events)
                .thenCompose(inserts -> session.execute(
                        inserts.size() == 1
                                ? inserts.get(0)
                                : BatchStatement.newInstance(BatchType.UNLOGGED).addAll(inserts)))
                .thenApply(AsyncResultSet::wasApplied);
    }

    @Override
    public CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch) {
        return session.bind(
                        "SELECT epoch FROM ${keyspace}.event" + WHERE_PARTITION + " AND sequence_nr = ? AND epoch = ?",
                        partition.persistenceId(),
                        partition.partitionNr(),
                        sequenceNr,
                        epoch)
                .thenCompose(session::executeSerialRead)
                .thenApply(rows -> rows.one() != null);
    }

    @Override
    public CompletableFuture<Long> readHighestSequenceNr(PartitionKey partition, long above) {
        return session.execute(
                        "SELECT sequence_nr FROM ${keyspace}.event" + WHERE_PARTITION
                                + " AND sequence_nr > ? ORDER BY sequence_nr DESC LIMIT 1",
                        partition.persistenceId(),
                        partition.partitionNr(),
                        above)
                .thenApply(rows -> {
                    Row last = rows.one();
                    return last == null ? 0 : last.getLong(0);
                });
    }

    @Override
    public CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr) {
        return session.execute(
                        DELETE_ROWS,
                        partition.persistenceId(),
                        partition.partitionNr(),
                        partition.persistenceId(),
                        partition.partitionNr(),
                        toSequenceNr)
                .thenApply(AsyncResultSet::wasApplied);
    }

    @Override
    public long recallPartition(String persistenceId) {
        return latePartitions.getOrDefault(persistenceId, 0L);
    }

    @Override
    public void rememberPartition(PartitionKey partition) {
        if (latePartitions.size() >= MAX_REMEMBERED_PARTITIONS) {
            latePartitions.clear();
        }
        latePartitions.merge(partition.persistenceId(), partition.partitionNr(), Math::max);
    }

    private CompletableFuture<List<BoundStatement>> bindInserts(
            PartitionKey partition, long epoch, List<SerializedEvent> events) {
        return session.prepare(INSERT_EVENT)
                .thenApply(insert -> {
                    List<BoundStatement> inserts = new ArrayList<>();
                    for (SerializedEvent event : events) {
                        inserts.add(insert.bind(bindValuesForEventInsert(partition, epoch, event)));
                    }
                    return inserts;
                })
                .thenCombine(PageBreaks.bindInserts(session, partition, events), (rows, breaks) -> {
                    rows.addAll(breaks);
                    return rows;
                });
    }

    private static @Nullable Object[] bindValuesForHeadUpdate(HeadUpdate update) {
        List<@Nullable Object> values = new ArrayList<>(toHeadColumnValues(update.after()));
        values.add(update.partition().persistenceId());
        values.add(update.partition().partitionNr());
        values.addAll(toHeadColumnValues(update.before()));
        return values.toArray();
    }

    private static List<@Nullable Object> toHeadColumnValues(Head head) {
        return head.equals(Head.NONE)
                ? Collections.nCopies(4, null)
                : Arrays.asList(head.epoch(), head.highestSequenceNr(), head.openedAt(), head.deletedTo());
    }

    /**
     * Returns the bind values for inserting one event. The metadata columns are left unset if there is no metadata,
     * because binding null would write a Cassandra tombstone.
     */
    private static @Nullable Object[] bindValuesForEventInsert(
            PartitionKey partition, long epoch, SerializedEvent encoded) {
        PersistentRepr event = encoded.event();
        List<@Nullable Object> values = new ArrayList<>(List.of(
                partition.persistenceId(),
                partition.partitionNr(),
                event.sequenceNr(),
                epoch,
                event.writerUuid(),
                event.manifest(),
                event.timestamp()));
        SerializedColumns.appendTo(values, encoded.payload());
        if (encoded.metadata().bytes() != null) {
            SerializedColumns.appendTo(values, encoded.metadata());
        }
        return values.toArray();
    }

    private static Head parseHead(AsyncResultSet rows) {
        return parseHead(rows.one());
    }

    static Head parseHead(@Nullable Row row) {
        return row == null || !row.getColumnDefinitions().contains("owner_epoch") || row.isNull("owner_epoch")
                ? Head.NONE
                : new Head(
                        row.getLong("owner_epoch"),
                        row.getLong("highest"),
                        row.getLong("opened_at"),
                        row.getLong("deleted_to"));
    }
}
