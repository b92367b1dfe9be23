package dev.muster.persistence.sqlite;

import dev.muster.persistence.store.Erasures.Unfinished;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The SQL operations on the {@code erasure} table, which has a permanent row for each erased generation. The row is the
 * erasure's entry in the event log, the proof that a late snapshot must be dropped, and the job that removes the
 * generation's entries.
 *
 * <p>Its ordinal comes from the same counter as those of events.
 */
public final class ErasureTable {
    /** Creates the table in a file that lacks it, because an earlier release has written the file. */
    public static final String CREATE_TABLE = """
            CREATE TABLE IF NOT EXISTS erasure (
                ordinal INTEGER PRIMARY KEY,
                entity INTEGER NOT NULL,
                end_sequence_nr INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                is_finished INTEGER NOT NULL)""";

    private ErasureTable() {}

    static boolean exists(JournalConnection db) throws SQLException {
        return db.queryLong("SELECT count(*) FROM sqlite_master WHERE name = 'unfinished_erasure'") > 0;
    }

    static void createIfMissing(JournalConnection db) throws SQLException {
        db.execute(CREATE_TABLE);
        db.execute("CREATE INDEX IF NOT EXISTS erasure_of_entity ON erasure (entity, end_sequence_nr)");
        db.execute("CREATE INDEX IF NOT EXISTS unfinished_erasure ON erasure (ordinal) WHERE NOT is_finished");
    }

    static void insert(JournalConnection db, String persistenceId, long endSequenceNr, boolean isFinished)
            throws SQLException {
        db.update(
                "INSERT INTO erasure SELECT ?, entity, ?, ?, ? FROM entity WHERE persistence_id = ?",
                db.nextOrdinal(),
                endSequenceNr,
                System.currentTimeMillis(),
                isFinished,
                persistenceId);
    }

    /** Marks the erasures of an entity up to a generation's end as finished. */
    static void markFinished(JournalConnection db, String persistenceId, long endSequenceNr) throws SQLException {
        db.update("""
                UPDATE erasure SET is_finished = 1
                WHERE entity = (SELECT entity FROM entity WHERE persistence_id = ?) AND end_sequence_nr <= ?
                    AND is_finished = 0""", persistenceId, endSequenceNr);
    }

    /** Returns the end of the entity's last erased generation, or 0 if no erasure is recorded. */
    static long findErasedTo(JournalConnection db, String persistenceId) throws SQLException {
        return db.queryLong(
                "SELECT max(end_sequence_nr) FROM erasure WHERE entity = (SELECT entity FROM entity WHERE persistence_id = ?)",
                persistenceId);
    }

    static List<Unfinished> listUnfinished(JournalConnection db, int limit) throws SQLException {
        List<Unfinished> unfinished = new ArrayList<>();
        try (ResultSet rows = db.query("""
                SELECT persistence_id, end_sequence_nr, timestamp
                FROM erasure INDEXED BY unfinished_erasure CROSS JOIN entity USING (entity)
                WHERE NOT is_finished ORDER BY ordinal LIMIT ?""", limit)) {
            while (rows.next()) {
                unfinished.add(
                        new Unfinished(rows.getString(1), rows.getLong(2), Instant.ofEpochMilli(rows.getLong(3))));
            }
        }
        return unfinished;
    }
}
