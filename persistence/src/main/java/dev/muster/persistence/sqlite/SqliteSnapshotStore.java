package dev.muster.persistence.sqlite;

import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.plugin.SerializedValue;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The Pekko snapshot store plugin for SQLite, which uses the journal's file. Select it with
 * {@code pekko.persistence.snapshot-store.plugin = "muster.persistence.sqlite.snapshot"}.
 *
 * <p>Snapshots need no fence. A snapshot covers only acknowledged events, so even a stale owner saves a state that was
 * correct at its sequence number.
 */
public final class SqliteSnapshotStore extends SnapshotStore {
    private static final String MATCHES_CRITERIA =
            "persistence_id = ? AND sequence_nr BETWEEN ? AND ? AND timestamp BETWEEN ? AND ?";

    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final SqliteStore store = SqliteStore.open(context().system());

    /** Opens the file set in {@code muster.persistence.sqlite.file}. Pekko calls this constructor by reflection. */
    public SqliteSnapshotStore() {}

    @Override
    public void postStop() throws Exception {
        store.close();
        super.postStop();
    }

    @Override
    public Future<Optional<SelectedSnapshot>> doLoadAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return PluginFutures.toScala(store.read(db -> loadNewest(db, serialization, persistenceId, criteria)));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        SerializedValue payload = SerializedValue.serialize(serialization, snapshot);
        SerializedValue userMetadata = SerializedValue.serializeMetadata(serialization, metadata.metadata());
        return write(db -> db.update(
                "INSERT OR REPLACE INTO snapshot VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
                metadata.persistenceId(),
                metadata.sequenceNr(),
                metadata.timestamp(),
                payload.serializerId(),
                payload.manifest(),
                payload.bytes(),
                userMetadata.serializerId(),
                userMetadata.manifest(),
                userMetadata.bytes()));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
        return write(db -> db.update(
                "DELETE FROM snapshot WHERE persistence_id = ?1 AND sequence_nr = ?2 AND (?3 = 0 OR timestamp = ?3)",
                metadata.persistenceId(),
                metadata.sequenceNr(),
                metadata.timestamp()));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return write(db ->
                db.update("DELETE FROM snapshot WHERE " + MATCHES_CRITERIA, criteriaValues(persistenceId, criteria)));
    }

    static Optional<SelectedSnapshot> loadNewest(
            JournalConnection db, Serialization serialization, String persistenceId, SnapshotSelectionCriteria criteria)
            throws SQLException {
        try (ResultSet row = db.query(
                "SELECT sequence_nr, timestamp, serializer_id, serializer_manifest, payload, metadata_serializer_id,"
                        + " metadata_manifest, metadata FROM snapshot WHERE " + MATCHES_CRITERIA
                        + " ORDER BY sequence_nr DESC LIMIT 1",
                criteriaValues(persistenceId, criteria))) {
            return row.next() ? Optional.of(toSelectedSnapshot(serialization, persistenceId, row)) : Optional.empty();
        }
    }

    private static Object[] criteriaValues(String persistenceId, SnapshotSelectionCriteria criteria) {
        return new Object[] {
            persistenceId,
            criteria.minSequenceNr(),
            criteria.maxSequenceNr(),
            criteria.minTimestamp(),
            criteria.maxTimestamp()
        };
    }

    private static SelectedSnapshot toSelectedSnapshot(Serialization serialization, String persistenceId, ResultSet row)
            throws SQLException {
        SnapshotMetadata metadata = new SnapshotMetadata(persistenceId, row.getLong(1), row.getLong(2));
        Object snapshot = Objects.requireNonNull(SerializedValue.readAndDeserialize(serialization, row, 3), "snapshot");
        Object userMetadata = SerializedValue.readAndDeserialize(serialization, row, 6);
        return SelectedSnapshot.create(userMetadata == null ? metadata : metadata.withMetadata(userMetadata), snapshot);
    }

    private Future<@Nullable Void> write(JournalConnection.SqlWork<Integer> work) {
        return PluginFutures.toScalaVoid(store.write(work));
    }
}
