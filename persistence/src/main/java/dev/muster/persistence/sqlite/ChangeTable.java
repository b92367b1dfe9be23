package dev.muster.persistence.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Change;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The SQL operations on the {@code change} table, which has the last change of each entity of a followed type. Triggers
 * maintain it, so no writer can miss it. The tables exist once a type
 * has been followed, and the triggers only while one is.
 *
 * <p>Each change gets an ordinal above all others. A registration in {@code followed_type} has a random id, so offsets
 * from another file or from an earlier registration are recognized. The columns are ordered so that the rescue, which
 * identifies rows by their types, skips these tables and their indexes.
 */
public final class ChangeTable {
    private static final int MAX_SCANNED_ORDINALS = 20_000;
    private static final int DELETE_BATCH_SIZE = 1000;

    private static final List<String> CREATE_TABLES = List.of("""
            CREATE TABLE IF NOT EXISTS followed_type (
                id INTEGER PRIMARY KEY,
                is_state INTEGER NOT NULL,
                entity_type TEXT NOT NULL,
                UNIQUE (is_state, entity_type))""", """
            CREATE TABLE IF NOT EXISTS change (
                ordinal INTEGER PRIMARY KEY,
                registration INTEGER NOT NULL,
                entity_id TEXT NOT NULL,
                version INTEGER NOT NULL,
                is_erasure INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                UNIQUE (registration, entity_id))""");

    private static final String RECORD = """
            INSERT INTO change VALUES (coalesce((SELECT max(ordinal) FROM change), 0) + 1, %s)
            ON CONFLICT (registration, entity_id) DO UPDATE SET ordinal = excluded.ordinal, version = excluded.version,
                is_erasure = excluded.is_erasure, timestamp = excluded.timestamp""";

    private static final String STATE_VALUES = "NEW.revision, typeof(NEW.payload) = 'null', NEW.timestamp";

    /** An erasure renumbers the entity's last row, or gives a tombstone to an entity that has none. */
    private static final String JOURNAL_VALUES = """
            NEW.last_sequence_nr,
            CASE WHEN NEW.last_sequence_nr %% %d <> 0 THEN 0 ELSE NEW.last_ordinal = OLD.last_ordinal
                OR EXISTS (SELECT 1 FROM event WHERE ordinal = NEW.last_ordinal AND payload IS NULL) END,
            CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)""".formatted(JournalGenerations.SPAN);

    private static final List<Trigger> TRIGGERS = List.of(
            new Trigger("change_of_new_state", IdSource.STATES, "INSERT ON state", "NEW.revision > 0", STATE_VALUES),
            new Trigger("change_of_state", IdSource.STATES, "UPDATE OF revision ON state", "1", STATE_VALUES),
            new Trigger(
                    "change_of_journal",
                    IdSource.JOURNALS,
                    "UPDATE OF last_sequence_nr ON entity",
                    "NEW.last_sequence_nr > OLD.last_sequence_nr",
                    JOURNAL_VALUES));

    private record Trigger(String name, IdSource source, String event, String condition, String values) {
        /** The ranges of ids repeat the table of types, because a lookup there would slow down all other types. */
        String definition(SortedSet<String> types) {
            String ranges = types.stream()
                    .map(type -> "NEW.persistence_id >= " + toLiteral(type + '|') + " AND NEW.persistence_id < "
                            + toLiteral(type + (char) ('|' + 1)))
                    .collect(Collectors.joining(" OR "));
            String registration = "(SELECT id FROM followed_type WHERE is_state = "
                    + (source == IdSource.STATES ? 1 : 0)
                    + " AND entity_type = substr(NEW.persistence_id, 1, instr(NEW.persistence_id, '|') - 1))";
            // The functions for text stop at a NUL character, which an entity id may contain.
            String entityId = "CAST(substr(CAST(NEW.persistence_id AS BLOB),"
                    + " instr(CAST(NEW.persistence_id AS BLOB), x'7c') + 1) AS TEXT)";
            return "CREATE TRIGGER " + name + " AFTER " + event + " WHEN (" + ranges + ") AND " + condition + " AND "
                    + registration + " IS NOT NULL BEGIN "
                    + RECORD.formatted(registration + ", " + entityId + ", " + values) + "; END";
        }

        private static String toLiteral(String text) {
            return "CAST(x'" + HexFormat.of().formatHex(text.getBytes(UTF_8)) + "' AS TEXT)";
        }
    }

    /** The changes of one registration up to the ordinal {@code readTo}. */
    record Page(List<Change> changes, long readTo, boolean isAtEnd) {}

    private ChangeTable() {}

    /** Starts to record the changes of a type, unless that has happened, and returns the id of its registration. */
    static long register(JournalConnection db, String entityType, IdSource source) throws SQLException {
        db.executeAll(CREATE_TABLES);
        db.update(
                "INSERT INTO followed_type VALUES (1 + abs(random() % 999999999999999999), ?, ?)"
                        + " ON CONFLICT (is_state, entity_type) DO NOTHING",
                source == IdSource.STATES, entityType);
        updateTriggers(db);
        return findRegistration(db, entityType, source);
    }

    /** Leaves a correct trigger alone, because a new schema makes every connection compile its statements again. */
    private static void updateTriggers(JournalConnection db) throws SQLException {
        for (Trigger trigger : TRIGGERS) {
            SortedSet<String> types = new TreeSet<>(listTypes(db, trigger.source()));
            String definition = trigger.definition(types);
            if (db.queryLong("SELECT count(*) FROM sqlite_master WHERE sql = ?", definition) == 0) {
                db.execute("DROP TRIGGER IF EXISTS " + trigger.name());
                if (!types.isEmpty()) {
                    db.execute(definition);
                }
            }
        }
    }

    /** Returns the id of a type's registration, or 0 if it has none. */
    static long findRegistration(JournalConnection db, String entityType, IdSource source) throws SQLException {
        return exists(db)
                ? db.queryLong(
                        "SELECT id FROM followed_type WHERE is_state = ? AND entity_type = ?",
                        source == IdSource.STATES,
                        entityType)
                : 0;
    }

    static Set<String> listTypes(JournalConnection db, IdSource source) throws SQLException {
        Set<String> types = new HashSet<>();
        if (exists(db)) {
            try (ResultSet rows =
                    db.query("SELECT entity_type FROM followed_type WHERE is_state = ?", source == IdSource.STATES)) {
                while (rows.next()) {
                    types.add(rows.getString(1));
                }
            }
        }
        return types;
    }

    /** Stops recording all other types. Their rows are left to {@link #deleteBatch}. */
    static void retainTypes(JournalConnection db, Set<String> followedTypes) throws SQLException {
        for (IdSource source : IdSource.values()) {
            for (String type : listTypes(db, source)) {
                if (!followedTypes.contains(type)) {
                    db.update("DELETE FROM followed_type WHERE entity_type = ?", type);
                    // This row wakes the type's feeds, and keeps the ordinals of its rows from being reused.
                    db.update(RECORD.formatted("0, '', 0, 0, 0"));
                }
            }
        }
        updateTriggers(db);
    }

    /** Deletes some rows of a registration that has ended, and returns whether there were any. */
    static boolean deleteBatch(JournalConnection db) throws SQLException {
        long registration = 0;
        do {
            registration = db.queryLong("SELECT min(registration) FROM change WHERE registration > ?", registration);
        } while (registration > 0 && db.queryLong("SELECT id FROM followed_type WHERE id = ?", registration) > 0);
        if (registration > 0) {
            db.update(
                    "DELETE FROM change WHERE ordinal IN (SELECT ordinal FROM change WHERE registration = ? LIMIT ?)",
                    registration,
                    DELETE_BATCH_SIZE);
        }
        return registration > 0;
    }

    /** Ends all registrations in a copy of a journal, whose history will differ from that of the original. */
    public static void drop(Statement copy) throws SQLException {
        for (Trigger trigger : TRIGGERS) {
            copy.execute("DROP TRIGGER IF EXISTS " + trigger.name());
        }
        copy.execute("DROP TABLE IF EXISTS change");
        copy.execute("DROP TABLE IF EXISTS followed_type");
    }

    static boolean exists(JournalConnection db) throws SQLException {
        return db.queryLong("SELECT count(*) FROM sqlite_master WHERE name = 'followed_type'") > 0;
    }

    static long highestOrdinal(JournalConnection db) throws SQLException {
        return db.queryLong("SELECT max(ordinal) FROM change");
    }

    /**
     * Reads the changes after an ordinal, up to one that the table has reached earlier. A row that leaves the range
     * meanwhile comes with a later page.
     */
    static Page readPage(JournalConnection db, long registration, long after, long highest) throws SQLException {
        long readTo = Math.min(highest, after + MAX_SCANNED_ORDINALS);
        List<Change> changes = new ArrayList<>();
        try (ResultSet rows = db.query("""
                SELECT ordinal, entity_id, version, is_erasure, timestamp FROM change NOT INDEXED
                WHERE ordinal > ? AND ordinal <= ? AND registration = ? ORDER BY ordinal LIMIT ?""", after, readTo, registration, ChangeLog.MAX_BATCH_SIZE)) {
            while (rows.next()) {
                changes.add(new Change(
                        rows.getString(2), rows.getLong(3), rows.getBoolean(4), Instant.ofEpochMilli(rows.getLong(5))));
                if (changes.size() == ChangeLog.MAX_BATCH_SIZE) {
                    readTo = rows.getLong(1);
                }
            }
        }
        return new Page(changes, readTo, readTo == highest);
    }
}
