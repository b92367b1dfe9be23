package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.plugin.Encoded;
import dev.muster.persistence.plugin.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The snapshot store plugin. Snapshots need no fence: one is taken of acknowledged events alone, so that even a stale owner saves a state
 * that was true at its sequence number. This does not hold for types whose stale writes are found at recovery: there a stale owner's snapshot
 * can hide what the new owner has stored up to the same number.
 */
public final class CassandraSnapshotStore extends SnapshotStore {
    private static final String RANGE = " WHERE persistence_id = ? AND sequence_nr >= ? AND sequence_nr <= ?";
    static final String SNAPSHOTS = "SELECT sequence_nr, timestamp, serializer_id, serializer_manifest, payload,"
            + " metadata_serializer_id, metadata_manifest, metadata FROM ${keyspace}.snapshot" + RANGE;
    private static final String TIMES = "SELECT sequence_nr, timestamp FROM ${keyspace}.snapshot" + RANGE;
    private static final String SAVE = "INSERT INTO ${keyspace}.snapshot (persistence_id, sequence_nr, timestamp,"
            + " serializer_id, serializer_manifest, payload, metadata_serializer_id, metadata_manifest, metadata)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String DELETE = "DELETE FROM ${keyspace}.snapshot" + RANGE;

    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final CassandraSession session = CassandraSession.of(context().system());

    /** Uses the session of the actor system. For Pekko, which calls it by reflection. */
    public CassandraSnapshotStore() {}

    @Override
    public Future<Optional<SelectedSnapshot>> doLoadAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return Stages.forPekko(session.bind(SNAPSHOTS, range(persistenceId, criteria))
                .thenCompose(query -> session.read(query.setPageSize(1)))
                .thenComposeAsync(newest -> firstIn(newest, persistenceId, criteria), session.executor()));
    }

    @Override
    @SuppressWarnings("NullAway") // the only value of Void is null, and Pekko's own signature does not say so
    public Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        List<@Nullable Object> values =
                new ArrayList<>(List.of(metadata.persistenceId(), metadata.sequenceNr(), metadata.timestamp()));
        EncodedColumns.add(values, Encoded.of(serialization, snapshot));
        EncodedColumns.add(values, Encoded.ofMetadata(serialization, metadata.metadata()));
        return Stages.doneForPekko(session.execute(SAVE, values.toArray()));
    }

    @Override
    @SuppressWarnings("NullAway") // the only value of Void is null, and Pekko's own signature does not say so
    public Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
        long time = metadata.timestamp();
        return Stages.doneForPekko(delete(
                metadata.persistenceId(),
                time == 0
                        ? new SnapshotSelectionCriteria(metadata.sequenceNr(), Long.MAX_VALUE, metadata.sequenceNr(), 0)
                        : new SnapshotSelectionCriteria(metadata.sequenceNr(), time, metadata.sequenceNr(), time)));
    }

    @Override
    @SuppressWarnings("NullAway") // the only value of Void is null, and Pekko's own signature does not say so
    public Future<@Nullable Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return Stages.doneForPekko(delete(persistenceId, criteria));
    }

    /** The newest one that was taken at the right time. A page holds one snapshot, as they may be large. */
    private CompletableFuture<Optional<SelectedSnapshot>> firstIn(
            AsyncResultSet page, String persistenceId, SnapshotSelectionCriteria criteria) {
        for (Row row : page.currentPage()) {
            if (isAtTime(row, criteria)) {
                return completedFuture(Optional.of(selected(serialization, persistenceId, row)));
            }
        }
        return page.hasMorePages()
                ? page.fetchNextPage()
                        .toCompletableFuture()
                        .thenComposeAsync(next -> firstIn(next, persistenceId, criteria), session.executor())
                : completedFuture(Optional.empty());
    }

    /** Entities delete whatever is older than their newest snapshot: that takes one tombstone and no look at those of before. */
    private CompletableFuture<Boolean> delete(String persistenceId, SnapshotSelectionCriteria criteria) {
        boolean isOfAnyTime = criteria.minTimestamp() <= 0 && criteria.maxTimestamp() == Long.MAX_VALUE;
        return isOfAnyTime
                ? session.execute(DELETE, range(persistenceId, criteria)).thenApply(AsyncResultSet::wasApplied)
                : deleteAtTime(persistenceId, criteria);
    }

    private CompletableFuture<Boolean> deleteAtTime(String persistenceId, SnapshotSelectionCriteria criteria) {
        return session.execute(TIMES, range(persistenceId, criteria))
                .thenCompose(page -> deleteIn(page, persistenceId, criteria));
    }

    private CompletableFuture<Boolean> deleteIn(
            AsyncResultSet page, String persistenceId, SnapshotSelectionCriteria criteria) {
        CompletableFuture<?> deleted = completedFuture(true);
        for (Row row : page.currentPage()) {
            if (isAtTime(row, criteria)) {
                long sequenceNr = row.getLong("sequence_nr");
                deleted = deleted.thenCompose(before -> session.execute(DELETE, persistenceId, sequenceNr, sequenceNr));
            }
        }
        return deleted.thenCompose(all -> page.hasMorePages()
                ? page.fetchNextPage().thenCompose(next -> deleteIn(next, persistenceId, criteria))
                : completedFuture(true));
    }

    static SelectedSnapshot selected(Serialization serialization, String persistenceId, Row row) {
        SnapshotMetadata metadata =
                new SnapshotMetadata(persistenceId, row.getLong("sequence_nr"), row.getLong("timestamp"));
        Object snapshot =
                Objects.requireNonNull(EncodedColumns.read(row, "serializer_id").decoded(serialization), "snapshot");
        Object extra = EncodedColumns.read(row, "metadata_serializer_id").decoded(serialization);
        return SelectedSnapshot.create(extra == null ? metadata : metadata.withMetadata(extra), snapshot);
    }

    private static Object[] range(String persistenceId, SnapshotSelectionCriteria criteria) {
        return new Object[] {persistenceId, criteria.minSequenceNr(), criteria.maxSequenceNr()};
    }

    private static boolean isAtTime(Row row, SnapshotSelectionCriteria criteria) {
        long time = row.getLong("timestamp");
        return time >= criteria.minTimestamp() && time <= criteria.maxTimestamp();
    }
}
