package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.Erasures;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The erasures in Cassandra. {@link ErasureProtocol} lists and finishes them, and this class adds the sweep.
 *
 * <p>The sweep scans the heads of the event partitions in the order of their tokens. For each head that a deletion up
 * to a generation's end has left, it looks for rows and snapshots of that generation, and writes only if it finds any.
 */
final class CassandraErasures implements Erasures {
    private static final int PARTITIONS_PER_STEP = 100;
    private static final String TOKEN = "token(persistence_id, ${partition})";
    private static final String SELECT_HEADS = "SELECT DISTINCT " + TOKEN
            + ", persistence_id, ${partition} AS partition_nr, ${head} FROM ${keyspace}.event";
    private static final String SELECT_EVENT = "SELECT sequence_nr FROM ${keyspace}.event"
            + " WHERE persistence_id = ? AND ${partition} = ? AND sequence_nr > 0 AND sequence_nr <= ? LIMIT 1";
    private static final String SELECT_SNAPSHOT =
            "SELECT serializer_id FROM ${keyspace}.snapshot WHERE persistence_id = ? AND sequence_nr < ? LIMIT 1";

    private final CassandraSession session;
    private final StoreClock clock;
    private final PartitionStore partitions;
    private final ErasureProtocol jobs;

    CassandraErasures(CassandraEntityJournal.Services services) {
        this.session = services.session();
        this.clock = services.clock();
        this.partitions = services.partitions();
        this.jobs = services.erasures();
    }

    @Override
    public CompletableFuture<List<Unfinished>> listUnfinished(int limit) {
        return clock.whenMeasured().thenCompose(measured -> jobs.listUnfinished(limit));
    }

    @Override
    public CompletableFuture<?> finish(Unfinished erasure) {
        return clock.whenMeasured()
                .thenCompose(measured -> session.storeIdentity())
                .thenCompose(store -> jobs.finish(erasure, store.eventsPerPartition()));
    }

    @Override
    public CompletableFuture<SweepStep> sweep(Optional<String> after) {
        return session.storeIdentity()
                .thenCompose(store -> TokenScan.read(session, SELECT_HEADS, TOKEN, after, PARTITIONS_PER_STEP)
                        .thenCompose(page -> {
                            List<Row> rows = new ArrayList<>();
                            page.currentPage().forEach(rows::add);
                            Optional<String> next = rows.size() < PARTITIONS_PER_STEP && !page.hasMorePages()
                                    ? Optional.empty()
                                    : Optional.of(TokenScan.positionOf(rows.get(rows.size() - 1)));
                            return cleanAll(store, rows).thenApply(cleaned -> new SweepStep(cleaned, next));
                        }));
    }

    /** Cleans one partition at a time, to leave the connections to the entities. Returns the number of cleaned ids. */
    private CompletableFuture<Integer> cleanAll(StoreIdentity store, List<Row> rows) {
        Set<String> cleaned = new HashSet<>();
        CompletableFuture<?> done = completedFuture(true);
        for (Row row : rows) {
            Head head = CassandraEventTable.parseHead(row);
            if (Erasure.isErasureBoundary(head.deletedTo()) && head.deletedTo() > head.openedAt()) {
                PartitionKey partition = new PartitionKey(
                        Objects.requireNonNull(row.getString("persistence_id")), row.getLong("partition_nr"));
                done = done.thenCompose(before -> clean(store, partition, head)).thenAccept(hadLeftovers -> {
                    if (hadLeftovers) {
                        cleaned.add(partition.persistenceId());
                    }
                });
            }
        }
        return done.thenApply(all -> cleaned.size());
    }

    private CompletableFuture<Boolean> clean(StoreIdentity store, PartitionKey partition, Head head) {
        FencedLog log = new FencedLog(partition.persistenceId(), partitions, store.eventsPerPartition());
        long end = head.deletedTo();
        boolean isProven = log.erasureMarks().isFilledByErasure(partition.partitionNr(), head);
        return cleanEvents(log, head)
                .thenCombine(cleanSnapshots(partition.persistenceId(), end, isProven), Boolean::logicalOr);
    }

    private CompletableFuture<Boolean> cleanEvents(FencedLog log, Head head) {
        long end = head.deletedTo();
        return log.findGenerationStart(head.openedAt())
                .thenCompose(start -> log.visitPartitions(
                        start + 1,
                        end,
                        partition -> session.events()
                                .execute(SELECT_EVENT, log.persistenceId(), partition.partitionNr(), end)
                                .thenCompose(found -> found.one() == null
                                        ? completedFuture(false)
                                        : partitions.deleteRowsOrFail(partition, end))));
    }

    /**
     * Without a proof of the erasure, the deletion may be that of a plain Pekko actor, whose snapshots must stay. A
     * Muster entity deletes up to a generation's end only to erase it.
     */
    private CompletableFuture<Boolean> cleanSnapshots(String persistenceId, long endSequenceNr, boolean isProven) {
        CompletableFuture<Boolean> hasLeftovers = completedFuture(false);
        for (String snapshotId : JournalGenerations.snapshotIdsOf(persistenceId)) {
            hasLeftovers = hasLeftovers.thenCombine(
                    session.execute(SELECT_SNAPSHOT, snapshotId, endSequenceNr), (isFound, rows) -> {
                        Row row = rows.one();
                        return isFound
                                || (row != null && (isProven || row.getInt(0) == BookkeepingEntries.SERIALIZER_ID));
                    });
        }
        return hasLeftovers.thenCompose(isFound -> isFound
                ? jobs.deleteSnapshots(persistenceId, endSequenceNr).thenApply(deleted -> true)
                : completedFuture(false));
    }
}
