package dev.muster.persistence.sqlite;

import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;

/** The snapshots in the {@code snapshot} table of the SQLite file. */
final class SqliteSnapshots implements Snapshots {
    private static final String MATCHES_CRITERIA =
            "persistence_id = ? AND sequence_nr BETWEEN ? AND ? AND timestamp BETWEEN ? AND ?";
    private static final String OF_ENTITY_BELOW =
            "persistence_id = ? AND sequence_nr < ? AND serializer_id = " + BookkeepingEntries.SERIALIZER_ID;

    private final OpenJournalFile file;
    private final Serialization serialization;

    SqliteSnapshots(OpenJournalFile file, Serialization serialization) {
        this.file = file;
        this.serialization = serialization;
    }

    @Override
    public CompletableFuture<Optional<SelectedSnapshot>> loadNewest(
            String snapshotId, SnapshotSelectionCriteria criteria) {
        return file.read(db -> loadNewest(db, serialization, snapshotId, criteria));
    }

    @Override
    public CompletableFuture<?> save(SnapshotMetadata metadata, SerializedValue payload, SerializedValue userMetadata) {
        String journalId = JournalGenerations.journalOfSnapshot(metadata.persistenceId());
        return file.write(db -> metadata.sequenceNr() < ErasureTable.findErasedTo(db, journalId)
                ? 0
                : insert(db, metadata, payload, userMetadata));
    }

    private static int insert(
            JournalConnection db, SnapshotMetadata metadata, SerializedValue payload, SerializedValue userMetadata)
            throws SQLException {
        return db.update(
                "INSERT OR REPLACE INTO snapshot VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
                metadata.persistenceId(),
                metadata.sequenceNr(),
                metadata.timestamp(),
                payload.serializerId(),
                payload.manifest(),
                payload.bytes(),
                userMetadata.serializerId(),
                userMetadata.manifest(),
                userMetadata.bytes());
    }

    @Override
    public CompletableFuture<?> delete(String snapshotId, SnapshotSelectionCriteria criteria) {
        return file.write(db ->
                db.update("DELETE FROM snapshot WHERE " + MATCHES_CRITERIA, criteriaValues(snapshotId, criteria)));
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

    static boolean existUnderEither(JournalConnection db, String snapshotId, String otherId) throws SQLException {
        return db.queryLong(
                        "SELECT EXISTS (SELECT 1 FROM snapshot WHERE persistence_id = ?) OR EXISTS (SELECT 1 FROM snapshot WHERE persistence_id = ?)",
                        snapshotId,
                        otherId)
                == 1;
    }

    /** Deletes a journal's snapshots below a sequence number, in both slots. */
    static void deleteBelow(JournalConnection db, String persistenceId, long sequenceNr) throws SQLException {
        for (String snapshotId : JournalGenerations.snapshotIdsOf(persistenceId)) {
            db.update("DELETE FROM snapshot WHERE persistence_id = ? AND sequence_nr < ?", snapshotId, sequenceNr);
        }
    }

    /** Like {@link #deleteBelow}, but keeps the snapshots of persistent actors that are not Muster entities. */
    static void deleteOfEntityBelow(JournalConnection db, String persistenceId, long sequenceNr) throws SQLException {
        for (String snapshotId : JournalGenerations.snapshotIdsOf(persistenceId)) {
            db.update("DELETE FROM snapshot WHERE " + OF_ENTITY_BELOW, snapshotId, sequenceNr);
        }
    }

    static boolean existOfEntityBelow(JournalConnection db, String persistenceId, long sequenceNr) throws SQLException {
        for (String snapshotId : JournalGenerations.snapshotIdsOf(persistenceId)) {
            if (db.queryLong("SELECT count(*) FROM snapshot WHERE " + OF_ENTITY_BELOW, snapshotId, sequenceNr) > 0) {
                return true;
            }
        }
        return false;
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
        Object snapshot = SerializedValue.fromColumns(row, 3).deserializeRequired(serialization);
        Object userMetadata = SerializedValue.readAndDeserialize(serialization, row, 6);
        return SelectedSnapshot.create(userMetadata == null ? metadata : metadata.withMetadata(userMetadata), snapshot);
    }
}
