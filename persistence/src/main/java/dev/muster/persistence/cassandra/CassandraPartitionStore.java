package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.CassandraEventTable.Layout;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link PartitionStore} on the tables {@code event} and {@code takeover}. The marks and the counters use
 * their value as part of the write time, so they only grow, whatever the clocks show.
 */
final class CassandraPartitionStore implements PartitionStore {
    static final String WHERE_PARTITION = " WHERE persistence_id = ? AND ${partition} = ?";
    private static final String SELECT_HEAD = "SELECT ${head} FROM ${keyspace}.event" + WHERE_PARTITION + " LIMIT 1";
    private static final String SELECT_HEADS = "SELECT ${partition}, ${head} FROM ${keyspace}.event"
            + " WHERE persistence_id = ? AND ${partition} IN ? PER PARTITION LIMIT 1 LIMIT 2";
    private static final String SELECT_LAST_ROWS =
            "SELECT ${row} FROM ${keyspace}.event" + WHERE_PARTITION + " AND sequence_nr > ? ORDER BY sequence_nr DESC";
    private static final String SELECT_KEY =
            "SELECT epoch FROM ${keyspace}.event" + WHERE_PARTITION + " AND sequence_nr = ? AND epoch = ?";

    private static final String SET_HEAD =
            "UPDATE ${keyspace}.event SET owner_epoch = ?, highest = ?, opened_at = ?, deleted_to = ?";
    private static final String IF_HEAD = " IF owner_epoch = ? AND highest = ? AND opened_at = ? AND deleted_to = ?";
    private static final String UPDATE_VERSION_2_HEAD = SET_HEAD + WHERE_PARTITION + IF_HEAD;
    private static final String UPDATE_HEAD =
            SET_HEAD + ", writer = ?, seals = ?" + WHERE_PARTITION + IF_HEAD + " AND writer = ? AND seals = ?";

    /** The position of the new seals among the variables of {@link #UPDATE_HEAD}. */
    private static final int SEALS_INDEX = 5;

    private static final String EVENT_COLUMNS = "persistence_id, ${partition}, sequence_nr, epoch, writer_uuid,"
            + " adapter_manifest, timestamp, serializer_id, serializer_manifest, payload, metadata_serializer_id,"
            + " metadata_manifest, metadata) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?";
    private static final String INSERT_EVENT = "INSERT INTO ${keyspace}.event (" + EVENT_COLUMNS + ")";
    private static final String INSERT_PROVISIONAL_EVENT =
            "INSERT INTO ${keyspace}.event (write_first, write_last, " + EVENT_COLUMNS + ", ?, ?)";

    private static final String MARK_CLOSED =
            "UPDATE ${keyspace}.event USING TIMESTAMP ? SET closed = ?" + WHERE_PARTITION;

    private static final String MARK_RELEASED =
            "UPDATE ${keyspace}.event USING TIMESTAMP ? SET closed = ?, released_at = ?" + WHERE_PARTITION;
    private static final String SELECT_TAKEOVERS = "SELECT number FROM ${keyspace}.takeover WHERE writer = ?";
    private static final String RAISE_TAKEOVERS =
            "UPDATE ${keyspace}.takeover USING TIMESTAMP ? SET number = ? WHERE writer = ?";

    /**
     * Every read of a head goes on to the first live row, through all deleted ones. Row 0 ends that at once. Its write
     * time beats the deletions of earlier releases, which have no lower bound.
     */
    private static final String DELETE_ROWS = "BEGIN UNLOGGED BATCH " + PageBreaks.INSERT_ROW
            + " VALUES (?, ?, 0, 0) USING TIMESTAMP " + (Erasure.TIMESTAMP_MICROS + 1)
            + "; DELETE FROM ${keyspace}.event USING TIMESTAMP " + Erasure.TIMESTAMP_MICROS + WHERE_PARTITION
            + " AND sequence_nr > 0 AND sequence_nr <= ?; APPLY BATCH";

    /** The counter's replicas may be down while those of an entity are not. Each write then checks its own mark. */
    private static final Duration COUNTER_TIMEOUT = Duration.ofSeconds(1);

    private static final int MAX_REMEMBERED_PARTITIONS = 10_000;

    private final CassandraSession session;
    private final CassandraEventTable events;
    private final TakeoverCounter ownTakeovers;
    private final Map<String, Long> latePartitions = new ConcurrentHashMap<>();

    CassandraPartitionStore(
            CassandraSession session, CassandraEventTable events, NodeThreads threads, LostWriteRegistry lostWrites) {
        this.session = session;
        this.events = events;
        UUID writer = UUID.randomUUID();
        this.ownTakeovers = new TakeoverCounter(
                writer,
                () -> threads.orTimeout(
                        events.bind(Layout.VERSION_3, SELECT_TAKEOVERS, writer)
                                .thenCompose(session::executeWithPriority)
                                .thenApply(CassandraPartitionStore::parseCount),
                        COUNTER_TIMEOUT),
                () -> lostWrites.reportAndCheckIfAccepted(LostWritesException.ofTakeovers(writer)));
    }

    @Override
    public CompletableFuture<Head> readHead(PartitionKey partition) {
        return events.execute(SELECT_HEAD, partition.persistenceId(), partition.partitionNr())
                .thenApply(rows -> CassandraEventTable.parseHead(rows.one()));
    }

    @Override
    public CompletableFuture<Head> readHeadSerially(PartitionKey partition) {
        return events.readSerially(SELECT_HEAD, partition.persistenceId(), partition.partitionNr())
                .thenApply(rows -> CassandraEventTable.parseHead(rows.one()));
    }

    @Override
    public CompletableFuture<Tail> readFirstPresent(String persistenceId, List<Long> partitionNrs) {
        return events.queryAllRows(SELECT_HEADS, persistenceId, partitionNrs)
                .thenApply(rows -> rows.stream()
                        .map(row -> Tail.of(row.getLong(0), CassandraEventTable.parseHead(row)))
                        .filter(found -> !found.head().equals(Head.NONE))
                        .min(Comparator.comparingLong(Tail::partitionNr))
                        .orElse(Tail.NEW));
    }

    @Override
    public CompletableFuture<UpdateResult> compareAndSet(HeadUpdate update) {
        String description = "an update of [" + update.partition().persistenceId() + "]";
        return events.run(layout -> bindUpdate(layout, update)
                        .thenCompose(statements ->
                                session.executeConditional(WriteGrouper.combine(statements), description)))
                .thenApply(result -> toUpdateResult(update, result, description))
                .exceptionallyCompose(
                        failure -> PluginFutures.unwrap(failure) instanceof UnknownOutcomeException unknownOutcome
                                ? completedFuture(UpdateResult.unknownOutcome(unknownOutcome))
                                : failedFuture(failure));
    }

    /** After the driver's own retry, a rejection does not show that the first attempt stored no events. */
    private static UpdateResult toUpdateResult(HeadUpdate update, AsyncResultSet result, String description) {
        if (result.wasApplied()) {
            return UpdateResult.applied(update);
        }
        return result.getExecutionInfo().getErrors().stream()
                .map(Map.Entry::getValue)
                .filter(error -> !update.events().isEmpty() && CassandraFailures.mayHaveBeenWritten(error))
                .findFirst()
                .map(error -> UpdateResult.unknownOutcome(new UnknownOutcomeException(description, error)))
                .orElseGet(() -> UpdateResult.rejected(CassandraEventTable.parseHead(result.one())));
    }

    @Override
    public CompletableFuture<Optional<TakeoverCounter>> ownTakeovers() {
        return events.isUpgraded().thenApply(isUpgraded -> isUpgraded ? Optional.of(ownTakeovers) : Optional.empty());
    }

    @Override
    public CompletableFuture<Boolean> insertProvisionalOrFail(
            PartitionKey partition, long epoch, List<SerializedEvent> written) {
        List<Object> bounds = List.of(
                written.get(0).sequenceNr(), written.get(written.size() - 1).sequenceNr());
        return bindRows(Layout.VERSION_3, INSERT_PROVISIONAL_EVENT, bounds, partition, epoch, written)
                .thenCompose(rows -> session.executeProvisional(rows, partition.persistenceId()));
    }

    @Override
    public CompletableFuture<?> markClosed(PartitionKey partition, long epoch) {
        long mark = CassandraEventTable.closedMark(epoch);
        return events.execute(MARK_CLOSED, writeTimeOf(mark), mark, partition.persistenceId(), partition.partitionNr());
    }

    @Override
    public CompletableFuture<?> markReleased(PartitionKey partition, long epoch, long lastSequenceNr) {
        long mark = CassandraEventTable.releasedMark(epoch);
        return events.bind(
                        Layout.VERSION_3,
                        MARK_RELEASED,
                        writeTimeOf(mark),
                        mark,
                        lastSequenceNr,
                        partition.persistenceId(),
                        partition.partitionNr())
                .thenCompose(session::executeGrouped);
    }

    @Override
    public CompletableFuture<Long> readTakeovers(UUID writer) {
        return events.execute(SELECT_TAKEOVERS, writer).thenApply(CassandraPartitionStore::parseCount);
    }

    @Override
    public CompletableFuture<?> raiseTakeovers(UUID writer, long count) {
        return events.execute(RAISE_TAKEOVERS, writeTimeOf(count), count, writer);
    }

    @Override
    public CompletableFuture<Boolean> containsEvent(PartitionKey partition, long sequenceNr, long epoch) {
        return events.readSerially(SELECT_KEY, partition.persistenceId(), partition.partitionNr(), sequenceNr, epoch)
                .thenApply(rows -> rows.one() != null);
    }

    @Override
    public CompletableFuture<?> readRowsDescending(PartitionKey partition, long above, Predicate<StoredRow> needsMore) {
        return readRowsDescending(partition, above, needsMore, null, new PageSize(1));
    }

    /** A page never goes past the start of the current write, because small rows do not show that large ones precede. */
    private CompletableFuture<Boolean> readRowsDescending(
            PartitionKey partition,
            long above,
            Predicate<StoredRow> needsMore,
            @Nullable AsyncResultSet previous,
            PageSize size) {
        return events.readPage(
                        previous, size, SELECT_LAST_ROWS, partition.persistenceId(), partition.partitionNr(), above)
                .thenCompose(page -> {
                    int rows = page.remaining();
                    long restOfWrite = 0;
                    for (Row row : page.currentPage()) {
                        StoredRow stored = CassandraEventTable.parseRow(row);
                        if (stored != null && !needsMore.test(stored)) {
                            return completedFuture(true);
                        }
                        restOfWrite = stored != null && stored.isProvisional()
                                ? stored.sequenceNr() - stored.writeFirst()
                                : 0;
                    }
                    int fitting = PageSize.of(page)
                            .nextAfter(rows, page.getExecutionInfo().getResponseSizeInBytes())
                            .rows();
                    PageSize next = new PageSize((int) Math.max(1, Math.min(fitting, restOfWrite)));
                    return page.hasMorePages()
                            ? readRowsDescending(partition, above, needsMore, page, next)
                            : completedFuture(true);
                });
    }

    @Override
    public CompletableFuture<Boolean> deleteRowsOrFail(PartitionKey partition, long toSequenceNr) {
        return events.execute(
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

    private CompletableFuture<List<BoundStatement>> bindUpdate(Layout layout, HeadUpdate update) {
        PartitionKey partition = update.partition();
        List<@Nullable Object> values = toColumnValues(layout, update.after());
        values.add(partition.persistenceId());
        values.add(partition.partitionNr());
        values.addAll(toColumnValues(layout, update.before()));
        return events.bind(layout, layout == Layout.VERSION_2 ? UPDATE_VERSION_2_HEAD : UPDATE_HEAD, values.toArray())
                .thenCombine(
                        bindRows(
                                layout,
                                INSERT_EVENT,
                                List.of(),
                                partition,
                                update.after().epoch(),
                                update.events()),
                        (head, rows) -> {
                            // Binding null would write a tombstone, which every scan of the heads would count.
                            boolean hasNoSeals = layout == Layout.VERSION_3
                                    && update.after().seals().isEmpty();
                            rows.add(0, hasNoSeals ? head.unset(SEALS_INDEX) : head);
                            return rows;
                        });
    }

    /** The metadata columns are left unset if there is no metadata, because binding null would write a tombstone. */
    private CompletableFuture<List<BoundStatement>> bindRows(
            Layout layout,
            String insert,
            List<Object> firstValues,
            PartitionKey partition,
            long epoch,
            List<SerializedEvent> written) {
        List<CompletableFuture<BoundStatement>> rows = new ArrayList<>();
        for (SerializedEvent encoded : written) {
            PersistentRepr event = encoded.event();
            List<@Nullable Object> values = new ArrayList<>(firstValues);
            Collections.addAll(
                    values,
                    partition.persistenceId(),
                    partition.partitionNr(),
                    event.sequenceNr(),
                    epoch,
                    event.writerUuid(),
                    event.manifest(),
                    event.timestamp());
            SerializedColumns.appendTo(values, encoded.payload());
            if (encoded.metadata().bytes() != null) {
                SerializedColumns.appendTo(values, encoded.metadata());
            }
            rows.add(events.bind(layout, insert, values.toArray()));
            if (PageBreaks.endsPage(encoded)) {
                rows.add(PageBreaks.bindInsert(events, layout, partition, event.sequenceNr()));
            }
        }
        return CompletableFuture.allOf(rows.toArray(CompletableFuture<?>[]::new))
                .thenApply(bound ->
                        rows.stream().map(CompletableFuture::join).collect(Collectors.toCollection(ArrayList::new)));
    }

    private static List<@Nullable Object> toColumnValues(Layout layout, Head head) {
        List<@Nullable Object> values = new ArrayList<>(
                head.equals(Head.NONE)
                        ? Collections.<@Nullable Object>nCopies(4, null)
                        : List.of(head.epoch(), head.highestSequenceNr(), head.openedAt(), head.deletedTo()));
        if (layout == Layout.VERSION_3) {
            values.add(head.writer());
            values.add(head.seals().isEmpty() ? null : new TreeMap<>(head.seals()));
        }
        return values;
    }

    /** The base lies in the future, because a guardrail may refuse old write times. */
    private static long writeTimeOf(long value) {
        return Erasure.TIMESTAMP_MICROS + value;
    }

    private static long parseCount(AsyncResultSet rows) {
        Row row = rows.one();
        return row == null ? 0 : row.getLong(0);
    }
}
