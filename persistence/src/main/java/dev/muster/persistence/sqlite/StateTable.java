package dev.muster.persistence.sqlite;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * The SQL operations on the {@code state} table, which holds the current state, revision and fence epoch of each
 * persistence id. Deleting a state keeps its row, so that revisions continue and a stale writer cannot restore the
 * state.
 */
final class StateTable {
    private static final String EPOCH_AND_REVISION = "SELECT epoch, revision FROM state WHERE persistence_id = ?";

    /**
     * The values of a write to the state table. The write is accepted only if {@code revision} is the stored revision
     * plus one.
     */
    record StateRow(String persistenceId, long revision, long timestampMillis, SerializedValue state) {}

    private StateTable() {}

    /** Increments the epoch, so that writers with a lower one are rejected from now on. */
    static States.FencedState acquireFence(JournalConnection db, String persistenceId) throws SQLException {
        try (ResultSet row = db.query("""
                INSERT INTO state (persistence_id, epoch, revision, timestamp) VALUES (?, 1, 0, 0)
                ON CONFLICT (persistence_id) DO UPDATE SET epoch = epoch + 1
                RETURNING epoch, revision, serializer_id, serializer_manifest, payload""", persistenceId)) {
            row.next();
            return new States.FencedState(
                    new StateFence(row.getLong(1), 0, row.getLong(2)), SerializedValue.fromColumns(row, 3));
        }
    }

    /** Replaces the state. An absent state deletes it. */
    static void write(JournalConnection db, StateRow row, long heldEpoch, long confirmedRevision) throws SQLException {
        if (row.revision() > confirmedRevision && tryReplace(db, row, heldEpoch)) {
            return;
        }
        checkFenceAndRevision(db, row, heldEpoch, confirmedRevision);
        db.update(
                """
                INSERT INTO state VALUES (?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT (persistence_id) DO UPDATE SET revision = excluded.revision, timestamp = excluded.timestamp,
                    serializer_id = excluded.serializer_id, serializer_manifest = excluded.serializer_manifest,
                    payload = excluded.payload""",
                row.persistenceId(),
                heldEpoch,
                row.revision(),
                row.timestampMillis(),
                row.state().serializerId(),
                row.state().manifest(),
                row.state().bytes());
    }

    /** Replaces the previous revision of the fence's holder, which is the usual case and needs no query. */
    private static boolean tryReplace(JournalConnection db, StateRow row, long heldEpoch) throws SQLException {
        return db.update(
                        """
                        UPDATE state SET revision = ?3, timestamp = ?4, serializer_id = ?5, serializer_manifest = ?6,
                            payload = ?7
                        WHERE persistence_id = ?1 AND epoch = ?2 AND revision = ?3 - 1""",
                        row.persistenceId(),
                        heldEpoch,
                        row.revision(),
                        row.timestampMillis(),
                        row.state().serializerId(),
                        row.state().manifest(),
                        row.state().bytes())
                > 0;
    }

    /** Returns the stored revision, or 0 if there is none. */
    static long readRevision(JournalConnection db, String persistenceId) throws SQLException {
        return db.queryLong("SELECT revision FROM state WHERE persistence_id = ?", persistenceId);
    }

    /**
     * Rejects the write if the store has lost revisions, the writer does not hold the fence, or the revision is not the
     * next one.
     */
    private static void checkFenceAndRevision(
            JournalConnection db, StateRow row, long heldEpoch, long confirmedRevision) throws SQLException {
        try (ResultSet stored = db.query(EPOCH_AND_REVISION, row.persistenceId())) {
            boolean exists = stored.next();
            long storedEpoch = exists ? stored.getLong(1) : 0;
            long storedRevision = exists ? stored.getLong(2) : 0;
            if (storedRevision < confirmedRevision) {
                throw LostWritesException.ofRevisions(row.persistenceId(), storedRevision + 1, confirmedRevision);
            }
            if (storedEpoch != heldEpoch) {
                throw new FencedException(row.persistenceId(), heldEpoch, storedEpoch);
            }
            if (row.revision() != storedRevision + 1) {
                throw new RevisionConflictException(row.persistenceId(), row.revision(), storedRevision);
            }
        }
    }
}
