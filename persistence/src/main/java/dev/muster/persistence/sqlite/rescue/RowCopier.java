package dev.muster.persistence.sqlite.rescue;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Inserts rescued records into the matching tables of a new journal. Not thread safe. */
final class RowCopier implements PageRecordReader.RecordSink {
    /**
     * Identifies a record's table by its column types, which differ between all tables. In a pattern, {@code -} is the
     * rowid, {@code I} an integer, {@code T} a text and {@code *} any type. A row can be found twice if the freelist is
     * damaged, in which case the newer version wins.
     */
    private enum TargetTable {
        EVENT(
                true,
                "-IIIITT******",
                "INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING"),
        ENTITY(true, "-TIIII", """
                INSERT INTO entity VALUES (?, ?, ?, ?, ?, ?)
                ON CONFLICT (entity) DO UPDATE SET epoch = max(epoch, excluded.epoch),
                    last_ordinal = max(last_ordinal, excluded.last_ordinal),
                    last_sequence_nr = max(last_sequence_nr, excluded.last_sequence_nr)
                ON CONFLICT DO NOTHING"""),
        ERASURE(true, "-IIII", "INSERT INTO erasure VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING"),
        SNAPSHOT(true, "TIIIT****", "INSERT INTO snapshot VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING"),
        STATE(true, "TIII***", """
                INSERT INTO state VALUES (?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT (persistence_id) DO UPDATE SET epoch = excluded.epoch, revision = excluded.revision,
                    timestamp = excluded.timestamp, serializer_id = excluded.serializer_id,
                    serializer_manifest = excluded.serializer_manifest, payload = excluded.payload
                WHERE excluded.revision > revision"""),
        STORE(true, "TI", "UPDATE store SET identity = ?, ordinal = max(ordinal, ?)"),
        /**
         * The single row of the {@code store} table as it is before the first event is written, when it has no value
         * for the {@code ordinal} column yet.
         */
        NEW_STORE(true, "T", "UPDATE store SET identity = ?"),
        /** An entry of the persistence id index of the entity table or the state table. */
        KEY(false, "TI", "INSERT INTO key VALUES (?, ?) ON CONFLICT DO NOTHING"),
        SNAPSHOT_KEY(false, "TII", "INSERT INTO snapshot_key VALUES (?, ?, ?) ON CONFLICT DO NOTHING"),
        /** Is not rescued, but the index entry of its name looks like a {@link #KEY}. */
        CLUSTER_RECORD(true, "TIITT", "INSERT INTO cluster_record VALUES (?, ?, ?, ?, ?)");

        private final boolean isTable;
        private final String columnPattern;
        private final String insertion;

        TargetTable(boolean isTable, String columnPattern, String insertion) {
            this.isTable = isTable;
            this.columnPattern = columnPattern;
            this.insertion = insertion;
        }

        private boolean matches(PageRecordReader.PageRecord record) {
            if (record.isTableRow() != isTable || record.values().size() != columnPattern.length()) {
                return false;
            }
            for (int i = 0; i < columnPattern.length(); i++) {
                if (!matchesType(columnPattern.charAt(i), record.values().get(i))) {
                    return false;
                }
            }
            return true;
        }

        private static boolean matchesType(char column, @Nullable Object value) {
            return switch (column) {
                case '-' -> value == null;
                case 'I' -> value instanceof Long;
                case 'T' -> value instanceof String;
                default -> true;
            };
        }
    }

    private final Map<TargetTable, PreparedStatement> insertions = new EnumMap<>(TargetTable.class);

    /**
     * Creates a copier into a new journal. That journal must already have the {@link EventChainRepair#TEMP_TABLES}.
     */
    RowCopier(Connection journal) throws SQLException {
        for (TargetTable table : TargetTable.values()) {
            insertions.put(table, journal.prepareStatement(table.insertion));
        }
    }

    /** Copies a record, or skips it if it matches none of the tables that are rescued. */
    @Override
    public void accept(PageRecordReader.PageRecord record) throws SQLException {
        for (Map.Entry<TargetTable, PreparedStatement> insertion : insertions.entrySet()) {
            if (insertion.getKey().matches(record)) {
                insert(insertion.getValue(), record);
                return;
            }
        }
    }

    private static void insert(PreparedStatement insertion, PageRecordReader.PageRecord record) throws SQLException {
        List<@Nullable Object> values = record.values();
        for (int i = 0; i < values.size(); i++) {
            boolean isRowId = i == 0 && values.get(0) == null;
            insertion.setObject(i + 1, isRowId ? (Object) record.rowId() : values.get(i));
        }
        insertion.executeUpdate();
    }
}
