package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots in Cassandra.
 *
 * <p>Cassandra resolves conflicts by write time, and the clocks of nodes may differ, so no outcome here depends on a
 * clock. Erasing an entity leaves a tombstone that is later than any write. Other deletions may be followed by a
 * snapshot with the same number, so they cover only the rows that they find, at the write time of those rows. A save
 * reads its row back, and is repeated with a later write time if an older row or tombstone hides it. That check matters
 * because the entity deletes events once the save has succeeded. A snapshot of an erased generation stays hidden, and
 * its save succeeds without effect.
 */
final class CassandraSnapshots implements Snapshots {
    private static final String WHERE_RANGE = " WHERE persistence_id = ? AND sequence_nr >= ? AND sequence_nr <= ?";
    static final String SELECT_SNAPSHOTS = "SELECT sequence_nr, timestamp, serializer_id, serializer_manifest, payload,"
            + " metadata_serializer_id, metadata_manifest, metadata FROM ${keyspace}.snapshot" + WHERE_RANGE;
    private static final String SELECT_WRITE_TIMES =
            "SELECT sequence_nr, timestamp, WRITETIME(timestamp) AS written FROM ${keyspace}.snapshot" + WHERE_RANGE;
    private static final String SAVE = "INSERT INTO ${keyspace}.snapshot (persistence_id, sequence_nr, timestamp,"
            + " serializer_id, serializer_manifest, payload, metadata_serializer_id, metadata_manifest, metadata)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) USING TIMESTAMP ?";
    private static final String DELETE = "DELETE FROM ${keyspace}.snapshot USING TIMESTAMP ?" + WHERE_RANGE;

    /**
     * How far ahead of this node's clock each successive attempt to save a snapshot sets its Cassandra write time, in
     * order to override an earlier row or deletion that hides it. The offsets are guesses, because the write time of a
     * deletion cannot be read.
     */
    private static final List<Duration> SAVE_TIMESTAMP_OFFSETS = List.of(
            Duration.ZERO, Duration.ofMinutes(1), Duration.ofDays(1), Duration.ofDays(30), Duration.ofDays(36_500));

    private final CassandraSession session;
    private final Serialization serialization;

    CassandraSnapshots(CassandraSession session, Serialization serialization) {
        this.session = session;
        this.serialization = serialization;
    }

    @Override
    public CompletableFuture<Optional<SelectedSnapshot>> loadNewest(
            String snapshotId, SnapshotSelectionCriteria criteria) {
        return session.bind(SELECT_SNAPSHOTS, bindValuesForSequenceRange(snapshotId, criteria))
                .thenCompose(query -> session.executeLargeRead(query.setPageSize(1)))
                .thenComposeAsync(newest -> findNewestMatch(newest, snapshotId, criteria), session.executor());
    }

    @Override
    public CompletableFuture<?> save(SnapshotMetadata metadata, SerializedValue payload, SerializedValue userMetadata) {
        List<@Nullable Object> values =
                new ArrayList<>(List.of(metadata.persistenceId(), metadata.sequenceNr(), metadata.timestamp()));
        SerializedColumns.appendTo(values, payload);
        SerializedColumns.appendTo(values, userMetadata);
        return saveAndVerifyOrFail(metadata, values, 0, 0);
    }

    private CompletableFuture<Boolean> saveAndVerifyOrFail(
            SnapshotMetadata metadata, List<@Nullable Object> columns, int attempt, long hiddenByMicros) {
        if (attempt == SAVE_TIMESTAMP_OFFSETS.size()) {
            return CompletableFuture.failedFuture(new IllegalStateException("Failed to save snapshot "
                    + metadata.sequenceNr() + " of [" + metadata.persistenceId()
                    + "]: a deletion covers that sequence number."));
        }
        Instant time = Instant.now().plus(SAVE_TIMESTAMP_OFFSETS.get(attempt));
        long writeTimeMicros = Math.max(hiddenByMicros + 1, time.getEpochSecond() * 1_000_000 + time.getNano() / 1000);
        List<@Nullable Object> values = new ArrayList<>(columns);
        values.add(writeTimeMicros);
        return session.execute(SAVE, values.toArray())
                .thenCompose(saved -> session.execute(
                        SELECT_WRITE_TIMES, metadata.persistenceId(), metadata.sequenceNr(), metadata.sequenceNr()))
                .thenCompose(rows -> {
                    Row visible = rows.one();
                    long written = visible == null ? 0 : visible.getLong("written");
                    if (written == writeTimeMicros) {
                        return completedFuture(true);
                    }
                    return isErased(session, metadata.persistenceId(), metadata.sequenceNr())
                            .thenCompose(isErased -> isErased
                                    ? completedFuture(true)
                                    : saveAndVerifyOrFail(metadata, columns, attempt + 1, written));
                });
    }

    /** Returns whether a snapshot belongs to a generation that has been erased. */
    static CompletableFuture<Boolean> isErased(CassandraSession session, String snapshotId, long sequenceNr) {
        return session.storeIdentity()
                .thenApply(store -> new FencedLog(
                        JournalGenerations.journalOfSnapshot(snapshotId),
                        session.partitions(),
                        store.eventsPerPartition()))
                // The first search avoids looking for the partition of a number that the journal has never reached.
                .thenCompose(log -> log.readDeletionWatermark(1)
                        .thenCompose(deletedTo -> deletedTo > sequenceNr
                                ? log.findErasure(sequenceNr + 1).thenApply(OptionalLong::isPresent)
                                : completedFuture(false)));
    }

    /**
     * Returns the newest snapshot within the time bounds. Each page holds only one snapshot, because snapshots may be
     * large.
     */
    private CompletableFuture<Optional<SelectedSnapshot>> findNewestMatch(
            AsyncResultSet page, String persistenceId, SnapshotSelectionCriteria criteria) {
        for (Row row : page.currentPage()) {
            if (matchesTimeBounds(row, criteria)) {
                return completedFuture(Optional.of(toSelectedSnapshot(serialization, persistenceId, row)));
            }
        }
        return page.hasMorePages()
                ? page.fetchNextPage()
                        .toCompletableFuture()
                        .thenComposeAsync(next -> findNewestMatch(next, persistenceId, criteria), session.executor())
                : completedFuture(Optional.empty());
    }

    @Override
    public CompletableFuture<?> delete(String persistenceId, SnapshotSelectionCriteria criteria) {
        if (hasNoTimeBounds(criteria)
                && criteria.minSequenceNr() <= 0
                && Erasure.isErasureBoundary(criteria.maxSequenceNr())) {
            return deleteRangeOrFail(persistenceId, 0, criteria.maxSequenceNr(), Erasure.TIMESTAMP_MICROS);
        }
        return session.execute(SELECT_WRITE_TIMES, bindValuesForSequenceRange(persistenceId, criteria))
                .thenCompose(page -> deleteMatchingRowsOrFail(page, persistenceId, criteria));
    }

    private CompletableFuture<Boolean> deleteMatchingRowsOrFail(
            AsyncResultSet page, String persistenceId, SnapshotSelectionCriteria criteria) {
        CompletableFuture<Boolean> deleted = completedFuture(true);
        for (Row row : page.currentPage()) {
            if (matchesTimeBounds(row, criteria)) {
                long sequenceNr = row.getLong("sequence_nr");
                long written = row.getLong("written");
                // Delete from the start of the requested range if possible, not just this row: Cassandra range
                // tombstones with the same lower bound replace each other instead of piling up.
                long fromSequenceNr = hasNoTimeBounds(criteria) ? criteria.minSequenceNr() : sequenceNr;
                deleted = deleted.thenCompose(before -> deleteRangeOrFail(
                                persistenceId, fromSequenceNr, sequenceNr, written)
                        // A guardrail may refuse the write time of an old row.
                        .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof InvalidQueryException
                                ? deleteRangeOrFail(
                                        persistenceId,
                                        fromSequenceNr,
                                        sequenceNr,
                                        Math.max(written, System.currentTimeMillis() * 1000))
                                : CompletableFuture.failedFuture(failure)));
            }
        }
        return deleted.thenCompose(all -> page.hasMorePages()
                ? page.fetchNextPage().thenCompose(next -> deleteMatchingRowsOrFail(next, persistenceId, criteria))
                : completedFuture(true));
    }

    /**
     * Deletes the snapshots in an inclusive range of sequence numbers that were written at or before
     * {@code writeTimeMicros}. Completes with true or fails.
     */
    private CompletableFuture<Boolean> deleteRangeOrFail(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long writeTimeMicros) {
        return session.execute(DELETE, writeTimeMicros, persistenceId, fromSequenceNr, toSequenceNr)
                .thenApply(AsyncResultSet::wasApplied);
    }

    private static boolean hasNoTimeBounds(SnapshotSelectionCriteria criteria) {
        return criteria.minTimestamp() <= 0 && criteria.maxTimestamp() == Long.MAX_VALUE;
    }

    static SelectedSnapshot toSelectedSnapshot(Serialization serialization, String persistenceId, Row row) {
        SnapshotMetadata metadata =
                new SnapshotMetadata(persistenceId, row.getLong("sequence_nr"), row.getLong("timestamp"));
        Object snapshot = SerializedColumns.read(row, "serializer_id").deserializeRequired(serialization);
        Object userMetadata =
                SerializedColumns.read(row, "metadata_serializer_id").deserialize(serialization);
        return SelectedSnapshot.create(userMetadata == null ? metadata : metadata.withMetadata(userMetadata), snapshot);
    }

    private static Object[] bindValuesForSequenceRange(String persistenceId, SnapshotSelectionCriteria criteria) {
        return new Object[] {persistenceId, criteria.minSequenceNr(), criteria.maxSequenceNr()};
    }

    private static boolean matchesTimeBounds(Row row, SnapshotSelectionCriteria criteria) {
        long time = row.getLong("timestamp");
        return time >= criteria.minTimestamp() && time <= criteria.maxTimestamp();
    }
}
