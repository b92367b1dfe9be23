package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.Slices;
import dev.muster.persistence.sqlite.Tombstones;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Relinks the event chains in a rescued journal, and reports the missing data. Each event points to the previous one of
 * its entity and each entity to its last event, so a broken link reveals which events were lost.
 */
final class EventChainRepair {
    /**
     * Creates temporary tables for the entries of SQLite's indexes that were found in the damaged file. Those entries
     * identify entities and snapshots whose table rows are lost.
     */
    static final List<String> TEMP_TABLES = List.of(
            "CREATE TEMP TABLE key (persistence_id, number, PRIMARY KEY (number, persistence_id)) WITHOUT ROWID",
            """
            CREATE TEMP TABLE snapshot_key (persistence_id, sequence_nr, number,
                PRIMARY KEY (persistence_id, sequence_nr)) WITHOUT ROWID""",
            "CREATE TEMP TABLE cluster_record (name, revision, cluster_id, voters, removed)");

    /**
     * Statements that remove events which an erasure or a later deletion marker covers and events which were found
     * twice, and then compute each remaining event's predecessor within its entity.
     */
    private static final List<String> CLEAN_UP = List.of(
            """
            DELETE FROM event WHERE payload IS NOT NULL AND EXISTS (SELECT 1 FROM erasure
                WHERE erasure.entity = event.entity AND end_sequence_nr >= sequence_nr)""",
            """
            CREATE TEMP TABLE deleted AS
            SELECT entity, max(ordinal) AS ordinal, max(iif(adapter_manifest = '%s', 0, ordinal)) AS gap_ordinal
            FROM event WHERE payload IS NULL GROUP BY entity""".formatted(Tombstones.SILENT),
            "CREATE INDEX temp.deleted_of ON deleted (entity)",
            """
            DELETE FROM event WHERE EXISTS (SELECT 1 FROM deleted
                WHERE deleted.entity = event.entity AND event.ordinal < deleted.ordinal AND event.ordinal <> gap_ordinal)""",
            """
            DELETE FROM event WHERE ordinal IN (
                SELECT ordinal FROM (
                    SELECT ordinal, row_number() OVER (PARTITION BY entity, sequence_nr ORDER BY ordinal) AS copy FROM event)
                WHERE copy > 1)""",
            """
            CREATE TEMP TABLE link AS
            SELECT ordinal, entity, sequence_nr, previous, payload IS NULL AS is_deleted,
                lag(ordinal, 1, 0) OVER former AS new_previous, lag(sequence_nr, 1, 0) OVER former AS former_sequence_nr
            FROM event WINDOW former AS (PARTITION BY entity ORDER BY ordinal)""",
            """
            CREATE TEMP TABLE tail AS
            SELECT entity, max(ordinal) AS ordinal, sequence_nr FROM link GROUP BY entity""",
            "CREATE INDEX temp.tail_of ON tail (entity)");

    /**
     * Finds the ranges of sequence numbers that each entity has lost, and whether a snapshot covers each range. It also
     * considers snapshots in an entity's second state schema, which are stored with {@code #2} appended to the type
     * name.
     */
    private static final String GAPS = """
            SELECT persistence_id, first, last,
                last <= (SELECT max(sequence_nr) FROM snapshot WHERE snapshot.persistence_id IN (entity.persistence_id,
                    substr(entity.persistence_id, 1, instr(entity.persistence_id, '|') - 1) || '#2'
                        || substr(entity.persistence_id, instr(entity.persistence_id, '|'))))
            FROM (
                SELECT entity, former_sequence_nr + 1 AS first, sequence_nr - 1 AS last FROM link
                WHERE previous <> new_previous AND NOT is_deleted
                UNION ALL
                SELECT entity.entity, coalesce(tail.sequence_nr, 0) + 1, last_sequence_nr
                FROM entity LEFT JOIN tail USING (entity) WHERE last_ordinal > coalesce(tail.ordinal, 0))
            JOIN entity USING (entity)
            WHERE first <= last ORDER BY persistence_id, first""";

    private static final String LOST_KEYS = """
            SELECT persistence_id FROM key
            WHERE persistence_id NOT IN (SELECT persistence_id FROM entity)
                AND persistence_id NOT IN (SELECT persistence_id FROM state)
                AND persistence_id NOT IN (SELECT name FROM cluster_record)
            ORDER BY persistence_id""";

    private static final String LOST_SNAPSHOTS = """
            SELECT persistence_id, sequence_nr FROM snapshot_key
            EXCEPT SELECT persistence_id, sequence_nr FROM snapshot""";

    private static final List<String> RELINK =
            List.of("""
            UPDATE event SET previous = new_previous FROM link
            WHERE link.ordinal = event.ordinal AND event.previous <> new_previous""", """
            UPDATE entity SET last_ordinal = coalesce((SELECT ordinal FROM tail WHERE tail.entity = entity.entity), 0),
                last_sequence_nr =
                    max(last_sequence_nr, coalesce((SELECT sequence_nr FROM tail WHERE tail.entity = entity.entity), 0))""", "UPDATE store SET ordinal = max(ordinal, coalesce((SELECT max(ordinal) FROM event), 0))");

    /** Keeps an entity whose tombstones are lost from using the numbers of an erased generation again. */
    private static final List<String> CONTINUE_AFTER_ERASURES =
            List.of("""
            UPDATE entity SET last_sequence_nr = max(last_sequence_nr,
                coalesce((SELECT max(end_sequence_nr) FROM erasure WHERE erasure.entity = entity.entity), 0))""", "UPDATE store SET ordinal = max(ordinal, coalesce((SELECT max(ordinal) FROM erasure), 0))");

    private final Connection journal;
    private final Statement statement;
    private final RescueLosses losses;

    private EventChainRepair(Connection journal, Statement statement, RescueLosses losses) {
        this.journal = journal;
        this.statement = statement;
        this.losses = losses;
    }

    /** Repairs a journal into which all readable rows have been copied, and adds the missing data to {@code losses}. */
    static void repairAll(Connection journal, RescueLosses losses) throws SQLException {
        try (Statement statement = journal.createStatement()) {
            EventChainRepair repair = new EventChainRepair(journal, statement, losses);
            repair.restoreEntityRows();
            repair.executeAll(CLEAN_UP);
            repair.reportLosses();
            repair.executeAll(RELINK);
            repair.executeAll(CONTINUE_AFTER_ERASURES);
        }
    }

    /**
     * Recreates the rows of the {@code entity} table that were lost although events or erasures survived. The
     * persistence id is recovered from the remains of SQLite's index on that table. Entries of the {@code state}
     * table's index look the same, so the entity gets a placeholder id unless exactly one entry matches.
     */
    private void restoreEntityRows() throws SQLException {
        List<Long> orphanedKeys = new ArrayList<>();
        try (ResultSet rows = statement.executeQuery(
                "SELECT entity FROM event UNION SELECT entity FROM erasure EXCEPT SELECT entity FROM entity")) {
            while (rows.next()) {
                orphanedKeys.add(rows.getLong(1));
            }
        }
        try (PreparedStatement insertion = journal.prepareStatement(
                "INSERT INTO entity (entity, persistence_id, slice, epoch) VALUES (?, ?, ?, 0)")) {
            for (long entityKey : orphanedKeys) {
                String found = findPersistenceId(entityKey);
                String persistenceId = found == null ? "unknown|" + entityKey : found;
                if (found == null) {
                    losses.add("the persistence id of an entity, which is now [" + persistenceId + "]");
                }
                insertion.setLong(1, entityKey);
                insertion.setString(2, persistenceId);
                insertion.setInt(3, Slices.of(persistenceId));
                insertion.executeUpdate();
            }
        }
    }

    /**
     * Returns the persistence id of a lost {@code entity} row, looked up by its row id among the rescued entries of
     * SQLite's indexes. Returns null unless exactly one entry matches.
     */
    private @Nullable String findPersistenceId(long entityKey) throws SQLException {
        try (ResultSet ids =
                statement.executeQuery(LOST_KEYS.replace("ORDER BY", "AND number = " + entityKey + " ORDER BY"))) {
            String persistenceId = ids.next() ? ids.getString(1) : null;
            return ids.next() ? null : persistenceId;
        }
    }

    private void reportLosses() throws SQLException {
        try (ResultSet gaps = statement.executeQuery(GAPS)) {
            while (gaps.next()) {
                losses.add("events " + gaps.getLong(2) + " to " + gaps.getLong(3) + " of [" + gaps.getString(1) + "]"
                        + (gaps.getBoolean(4) ? ", which a snapshot contains" : ""));
            }
        }
        try (ResultSet keys = statement.executeQuery(LOST_KEYS)) {
            while (keys.next()) {
                losses.add("all data of [" + keys.getString(1) + "] except its persistence id");
            }
        }
        try (ResultSet snapshots = statement.executeQuery(LOST_SNAPSHOTS)) {
            while (snapshots.next()) {
                losses.add("the snapshot " + snapshots.getLong(2) + " of [" + snapshots.getString(1) + "]");
            }
        }
    }

    private void executeAll(List<String> statements) throws SQLException {
        for (String sql : statements) {
            statement.execute(sql);
        }
    }
}
