package dev.muster.persistence.sqlite;

import dev.muster.persistence.Slices;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Migrates the events of schema versions 1 and 2 to the globally ordered event table of version 3. The old versions had
 * no order across entities, so ordinals are assigned entity by entity.
 */
final class LegacyEventMigration {
    /**
     * Copies the old events into the new table and drops the old tables. The old schema kept each entity's highest
     * deleted sequence number in the {@code fence} table; it becomes a deletion marker, which is an event row without a
     * payload.
     */
    private static final List<String> MIGRATION_STATEMENTS = List.of(
            """
            INSERT INTO event
            SELECT ordinal, coalesce(lag(ordinal) OVER (PARTITION BY entity ORDER BY ordinal), 0), entity, sequence_nr,
                timestamp, writer_uuid, adapter_manifest, serializer_id, serializer_manifest, payload, metadata_serializer_id,
                metadata_manifest, metadata
            FROM (
                SELECT row_number() OVER (ORDER BY persistence_id, sequence_nr) AS ordinal, * FROM (
                    SELECT * FROM earlier_event
                    UNION ALL
                    SELECT persistence_id, deleted_to, '', '', 0, NULL, NULL, NULL, NULL, NULL, NULL
                    FROM fence WHERE deleted_to > 0))
            JOIN entity USING (persistence_id)""",
            """
            UPDATE entity SET last_ordinal = last.ordinal, last_sequence_nr = last.sequence_nr
            FROM (SELECT entity, max(ordinal) AS ordinal, sequence_nr FROM event GROUP BY entity) AS last
            WHERE last.entity = entity.entity""",
            "UPDATE store SET ordinal = (SELECT count(*) FROM event)",
            "DROP TABLE earlier_event",
            "DROP TABLE fence");

    private LegacyEventMigration() {}

    static void renameOldTable(JournalConnection db) throws SQLException {
        db.execute("ALTER TABLE event RENAME TO earlier_event");
    }

    static void migrateEvents(JournalConnection db) throws SQLException {
        List<String> ids = new ArrayList<>();
        try (ResultSet rows =
                db.query("SELECT persistence_id FROM fence UNION SELECT persistence_id FROM earlier_event")) {
            while (rows.next()) {
                ids.add(rows.getString(1));
            }
        }
        for (String id : ids) {
            db.update("""
                    INSERT INTO entity (persistence_id, slice, epoch)
                    VALUES (?1, ?2, coalesce((SELECT epoch FROM fence WHERE persistence_id = ?1), 0))""", id, Slices.of(id));
        }
        db.executeAll(MIGRATION_STATEMENTS);
    }
}
