package dev.muster.persistence.copy;

import dev.muster.persistence.postgresql.RowFormat;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.sqlite.Tombstones;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedValue;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * How the rows of each PostgreSQL table derive from the SQLite file. Payloads are not deserialized, so the
 * application's classes are not needed.
 */
enum TableMapping {
    /** Includes erased entities, so that their sequence numbers and epochs continue. */
    ENTITY("entity", "id, type, slice, epoch, owner, last_nr, deleted_to, last_deleted_event", """
            SELECT persistence_id, slice, epoch, last_sequence_nr, deleted_to, last_deleted_event
            FROM entity LEFT JOIN temp.deletion USING (entity)""") {
        @Override
        BinaryRow convert(ResultSet row) throws SQLException {
            byte[] type = RowFormat.encodeLoggedType(row.getString(1));
            return new BinaryRow()
                    .bytes(RowFormat.encodeId(row.getString(1)))
                    .bytes(type.length == 0 ? null : type)
                    .smallint(row.getShort(2))
                    .bigint(row.getLong(3))
                    .bigint(ownerOf(row.getLong(3)))
                    .bigint(row.getLong(4))
                    .bigint(row.getLong(5))
                    .bigint(gapNumberOf(row.getLong(6)));
        }
    },

    /** Leaves out tombstones, and the rows before them that an interrupted deletion has not yet removed. */
    EVENT("event", "key, nr, is_event, body", """
            SELECT persistence_id, key, sequence_nr, timestamp, writer_uuid, adapter_manifest,
                serializer_id, serializer_manifest, payload, metadata_serializer_id, metadata_manifest, metadata
            FROM event CROSS JOIN entity USING (entity) CROSS JOIN temp.target_key USING (entity)
            LEFT JOIN temp.deletion USING (entity)
            WHERE sequence_nr > coalesce(deleted_to, 0) ORDER BY ordinal""") {
        @Override
        BinaryRow convert(ResultSet row) throws SQLException {
            SerializedValue payload = SerializedValue.fromColumns(row, 7);
            return new BinaryRow()
                    .bigint(row.getLong(2))
                    .bigint(row.getLong(3))
                    .bool(!BookkeepingEntries.isBookkeeping(payload))
                    .bytes(RowFormat.encodeEvent(new RowFormat.EventBody(
                            row.getLong(4),
                            row.getString(5),
                            row.getString(6),
                            payload,
                            SerializedValue.fromColumns(row, 10))));
        }
    },

    /**
     * Has one row for each event, at the position that the event had in SQLite, so that stored offsets stay exact. An
     * entity's last deleted event has a row too, which readers report as a gap, and an erasure has one with the
     * negated end of its generation.
     */
    LOG("log", "position, stored_at, type, keys, nrs, slices", """
            SELECT persistence_id, ordinal, timestamp, key, sequence_nr, slice, serializer_id, serializer_manifest,
                payload IS NULL
            FROM event CROSS JOIN entity USING (entity) CROSS JOIN temp.target_key USING (entity)
            LEFT JOIN temp.deletion USING (entity)
            WHERE sequence_nr > coalesce(deleted_to, 0) OR sequence_nr = last_deleted_event
            UNION ALL
            SELECT persistence_id, ordinal, timestamp, key, -end_sequence_nr, slice, NULL, NULL, 0
            FROM erasure CROSS JOIN entity USING (entity) CROSS JOIN temp.target_key USING (entity)
            ORDER BY 2""") {
        @Override
        @Nullable
        BinaryRow convert(ResultSet row) throws SQLException {
            byte[] type = RowFormat.encodeLoggedType(row.getString(1));
            if (type.length == 0 || BookkeepingEntries.isBookkeeping(row.getInt(7), row.getString(8))) {
                return null;
            }
            return new BinaryRow()
                    .bigint(row.getLong(2))
                    .timestamp(row.getLong(3))
                    .bytes(type)
                    .bigintArray(row.getLong(4))
                    .bigintArray(row.getBoolean(9) ? gapNumberOf(row.getLong(5)) : row.getLong(5))
                    .smallintArray(row.getShort(6));
        }
    },

    SNAPSHOT("snapshot", "id, nr, stored_millis, body", """
            SELECT persistence_id, sequence_nr, timestamp, serializer_id, serializer_manifest, payload,
                metadata_serializer_id, metadata_manifest, metadata FROM snapshot""") {
        @Override
        BinaryRow convert(ResultSet row) throws SQLException {
            return new BinaryRow()
                    .bytes(RowFormat.encodeId(row.getString(1)))
                    .bigint(row.getLong(2))
                    .bigint(row.getLong(3))
                    .bytes(RowFormat.encodeValues(
                            SerializedValue.fromColumns(row, 4), SerializedValue.fromColumns(row, 7)));
        }
    },

    /** Includes deleted states, so that their revisions and epochs continue. */
    STATE("state", "id, epoch, owner, revision, stored_millis, body", """
            SELECT persistence_id, epoch, revision, timestamp, serializer_id, serializer_manifest, payload FROM state""") {
        @Override
        BinaryRow convert(ResultSet row) throws SQLException {
            SerializedValue state = SerializedValue.fromColumns(row, 5);
            return new BinaryRow()
                    .bytes(RowFormat.encodeId(row.getString(1)))
                    .bigint(row.getLong(2))
                    .bigint(ownerOf(row.getLong(2)))
                    .bigint(row.getLong(3))
                    .bigint(row.getLong(4))
                    .bytes(state.bytes() == null ? null : RowFormat.encodeValues(state));
        }
    };

    /** Condenses each entity's tombstones to the two numbers that replace them in PostgreSQL. */
    static final String FIND_DELETIONS = """
            INSERT INTO temp.deletion
            SELECT entity, max(sequence_nr), max(iif(adapter_manifest = '%s', 0, sequence_nr))
            FROM event WHERE payload IS NULL GROUP BY entity""".formatted(Tombstones.SILENT);

    private final String table;
    private final String columns;
    private final String sourceQuery;

    TableMapping(String table, String columns, String sourceQuery) {
        this.table = table;
        this.columns = columns;
        this.sourceQuery = sourceQuery;
    }

    String table() {
        return table;
    }

    String columns() {
        return columns;
    }

    /** Returns the query on the SQLite file. Its first column is the persistence id. */
    String sourceQuery() {
        return sourceQuery;
    }

    /**
     * Converts a row of {@link #sourceQuery}, or returns null if it has no counterpart.
     *
     * @throws IllegalArgumentException if it exceeds a limit of the PostgreSQL store
     */
    abstract @Nullable BinaryRow convert(ResultSet row) throws SQLException;

    /** SQLite renumbers an erased entity's last event to the generation's end. In PostgreSQL, it lies below that. */
    private static long gapNumberOf(long tombstoneNr) {
        return JournalGenerations.isGenerationEnd(tombstoneNr) ? tombstoneNr - 1 : tombstoneNr;
    }

    /** A writer that never acquired the fence has the owner 0, and must stay locked out once another one has. */
    private static long ownerOf(long epoch) {
        return epoch == 0 ? 0 : 1;
    }
}
