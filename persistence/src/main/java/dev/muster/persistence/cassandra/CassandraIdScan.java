package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.reading.StoreReader.ScannedRow;
import dev.muster.persistence.reading.StoreReader.ScannedRows;
import dev.muster.persistence.store.BookkeepingEntries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Scans one batch of a table's partitions for the ids of an entity type. Partitions are ordered by the hash of their
 * key (the token), so the scan passes over those of all types. Its position is the token, which reveals no id.
 *
 * <p>A journal can have many partitions, and is reported at partition 0, or at its last one if the store has lost that.
 * The static columns of partition 0 usually show that the entity has data. Otherwise the scan looks up the journal's
 * last partition.
 */
final class CassandraIdScan {
    /** A deleted state has three tombstones, and a server warns about a query that reads more than 1,000. */
    private static final int MAX_ROWS = 300;

    private static final int MAX_CONCURRENT_LOOKUPS = 16;
    private static final Duration LOOKUP_TIME_LIMIT = Duration.ofSeconds(1);

    private final CassandraSession session;
    private final PartitionStore partitions;
    private final long eventsPerPartition;
    private final String prefix;
    private final IdSource source;
    private final long endNanos = System.nanoTime() + LOOKUP_TIME_LIMIT.toNanos();

    CassandraIdScan(CassandraSession session, long eventsPerPartition, String entityType, IdSource source) {
        this.session = session;
        this.partitions = session.partitions();
        this.eventsPerPartition = eventsPerPartition;
        this.prefix = entityType + '|';
        this.source = source;
    }

    CompletableFuture<ScannedRows> run(Optional<String> after, int maxRows) {
        int limit = Math.min(maxRows, MAX_ROWS);
        return readRows(after, limit).thenCompose(result -> {
            List<Row> rows = toList(result);
            boolean isEnd = rows.size() < limit && !result.hasMorePages();
            return inspectRemaining(rows, new ArrayList<>())
                    .thenApply(scanned -> new ScannedRows(scanned, isEnd && scanned.size() == rows.size()));
        });
    }

    private CompletableFuture<AsyncResultSet> readRows(Optional<String> after, int limit) {
        String token = source == IdSource.STATES ? "token(persistence_id)" : "token(persistence_id, ${partition})";
        String select = source == IdSource.STATES
                ? "SELECT " + token + ", persistence_id, serializer_id, serializer_manifest FROM ${keyspace}.state"
                : "SELECT DISTINCT " + token + ", persistence_id, ${partition} AS partition_nr, ${head}"
                        + " FROM ${keyspace}.event";
        return TokenScan.read(session, select, token, after, limit);
    }

    private static List<Row> toList(AsyncResultSet result) {
        List<Row> rows = new ArrayList<>();
        result.currentPage().forEach(rows::add);
        return rows;
    }

    /** Inspects the rows in small groups, until all are done or the time limit has passed. */
    private CompletableFuture<List<ScannedRow>> inspectRemaining(List<Row> rows, List<ScannedRow> scanned) {
        List<CompletableFuture<ScannedRow>> group =
                rows.subList(scanned.size(), Math.min(rows.size(), scanned.size() + MAX_CONCURRENT_LOOKUPS)).stream()
                        .map(this::inspect)
                        .toList();
        return CompletableFuture.allOf(group.toArray(CompletableFuture<?>[]::new))
                .thenCompose(done -> {
                    group.forEach(row -> scanned.add(row.join()));
                    return scanned.size() == rows.size() || System.nanoTime() - endNanos >= 0
                            ? completedFuture(scanned)
                            : inspectRemaining(rows, scanned);
                });
    }

    private CompletableFuture<ScannedRow> inspect(Row row) {
        String position = TokenScan.positionOf(row);
        String persistenceId = Objects.requireNonNull(row.getString("persistence_id"));
        return isListed(persistenceId, row)
                .thenApply(isListed ->
                        new ScannedRow(position, isListed ? persistenceId.substring(prefix.length()) : null));
    }

    private CompletableFuture<Boolean> isListed(String persistenceId, Row row) {
        if (!persistenceId.startsWith(prefix)) {
            return completedFuture(false);
        } else if (source == IdSource.STATES) {
            return completedFuture(!BookkeepingEntries.isErasedState(
                    row.get("serializer_id", Integer.class), row.getString("serializer_manifest")));
        }
        long highest = Math.max(
                row.getLong("highest"), CassandraEventTable.parseHead(row).releasedAt());
        long partitionNr = row.getLong("partition_nr");
        if (partitionNr != 0) {
            return highest / eventsPerPartition == partitionNr && hasStoredData(highest, row.getLong("deleted_to"))
                    ? partitions.readHead(new PartitionKey(persistenceId, 0)).thenApply(Head.NONE::equals)
                    : completedFuture(false);
        }
        return highest < eventsPerPartition && hasStoredData(highest, row.getLong("deleted_to"))
                ? completedFuture(true)
                : hasStoredDataInLastPartition(persistenceId);
    }

    private CompletableFuture<Boolean> hasStoredDataInLastPartition(String persistenceId) {
        return new FencedLog(persistenceId, partitions, eventsPerPartition)
                .findAllWrites(1)
                .thenApply(last ->
                        hasStoredData(last.highestSequenceNr(), last.head().deletedTo()));
    }

    private static boolean hasStoredData(long highestSequenceNr, long deletedTo) {
        return JournalGenerations.hasStoredData(highestSequenceNr, deletedTo >= highestSequenceNr);
    }
}
