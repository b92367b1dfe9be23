package dev.muster.persistence.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** Creates and migrates the tables of a journal file. The file's {@code user_version} holds the schema version. */
final class SqliteSchema {
    /** The schema version that this release reads and writes. */
    static final int VERSION = 3;

    /**
     * The {@code application_id} in the file's header, which is "Must" in ASCII. It distinguishes Muster's journals
     * from other SQLite databases.
     */
    private static final int APPLICATION_ID = 0x4d757374;

    /** The tables of version 1 that are still in use. */
    private static final List<String> V1_TABLES = List.of("""
            CREATE TABLE store (
                identity TEXT NOT NULL)""", """
            CREATE TABLE snapshot (
                persistence_id TEXT NOT NULL,
                sequence_nr INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                serializer_id INTEGER NOT NULL,
                serializer_manifest TEXT NOT NULL,
                payload BLOB NOT NULL,
                metadata_serializer_id INTEGER,
                metadata_manifest TEXT,
                metadata BLOB,
                PRIMARY KEY (persistence_id, sequence_nr))""");

    /** Creates the table of durable states, which was added in schema version 2. */
    private static final String V2_STATE_TABLE = """
            CREATE TABLE state (
                persistence_id TEXT NOT NULL PRIMARY KEY,
                epoch INTEGER NOT NULL,
                revision INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                serializer_id INTEGER,
                serializer_manifest TEXT,
                payload BLOB)""";

    /**
     * Added in version 3. Events are keyed by an ordinal that reflects commit order and is never reused, so that a
     * reader can resume from an offset. Each event points to the previous one of its entity, and the entity points to
     * its last event, because an index over all events would cost an extra page per write. An event without a payload
     * is a tombstone: it and all earlier events of its entity are deleted.
     */
    private static final List<String> V3_EVENT_TABLES =
            List.of("ALTER TABLE store ADD COLUMN ordinal INTEGER NOT NULL DEFAULT 0", """
            CREATE TABLE entity (
                entity INTEGER PRIMARY KEY,
                persistence_id TEXT NOT NULL UNIQUE,
                slice INTEGER NOT NULL,
                epoch INTEGER NOT NULL,
                last_ordinal INTEGER NOT NULL DEFAULT 0,
                last_sequence_nr INTEGER NOT NULL DEFAULT 0)""", """
            CREATE TABLE event (
                ordinal INTEGER PRIMARY KEY,
                previous INTEGER NOT NULL,
                entity INTEGER NOT NULL,
                sequence_nr INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                writer_uuid TEXT NOT NULL,
                adapter_manifest TEXT NOT NULL,
                serializer_id INTEGER,
                serializer_manifest TEXT,
                payload BLOB,
                metadata_serializer_id INTEGER,
                metadata_manifest TEXT,
                metadata BLOB)""");

    /**
     * Reads the schema version, the application id and the number of schema objects. A single statement gives a
     * consistent view while another process may be creating the tables.
     */
    private static final String SELECT_HEADER = """
            SELECT (SELECT user_version FROM pragma_user_version),
                (SELECT application_id FROM pragma_application_id),
                (SELECT count(*) FROM sqlite_master)""";

    private SqliteSchema() {}

    /** Rejects a file that belongs to another application or has a newer schema version. */
    static void requireCompatible(JournalConnection db) throws SQLException {
        readVersion(db);
    }

    /** Like {@link #requireCompatible}, but also rejects a file that is empty or has an older schema version. */
    static void requireCurrent(Statement statement) throws SQLException {
        try (ResultSet header = statement.executeQuery(SELECT_HEADER)) {
            int version = readVersion(header);
            if (version < VERSION) {
                throw new SQLException(
                        version == 0
                                ? "The journal file is empty."
                                : "The journal file has schema version " + version
                                        + "; start a node on it once to upgrade it.");
            }
        }
    }

    /**
     * Creates the tables in an empty file, or migrates a file with an older schema, which older releases can then no
     * longer open. Rejects a file that belongs to another application or has a newer schema version.
     */
    static void createOrMigrate(JournalConnection db) throws SQLException {
        if (readVersion(db) == VERSION && ErasureTable.exists(db)) {
            return;
        }
        db.execute("BEGIN IMMEDIATE");
        try {
            migrate(db, readVersion(db));
            db.execute("COMMIT");
        } catch (SQLException failed) {
            rollBack(db, failed);
            throw failed;
        }
    }

    /**
     * Rolls back after an error, and attaches a failure of the rollback to that error. The rollback may fail because
     * SQLite rolls back by itself after some errors, such as a full disk.
     */
    private static void rollBack(JournalConnection db, SQLException cause) {
        try {
            db.execute("ROLLBACK");
        } catch (SQLException rollbackFailure) {
            cause.addSuppressed(rollbackFailure);
        }
    }

    /** Returns the file's schema version, or 0 if it is empty. Throws if the file is not compatible. */
    private static int readVersion(JournalConnection db) throws SQLException {
        try (ResultSet header = db.query(SELECT_HEADER)) {
            return readVersion(header);
        }
    }

    private static int readVersion(ResultSet header) throws SQLException {
        header.next();
        int version = header.getInt(1);
        if (header.getLong(3) == 0 && version == 0) {
            return 0;
        }
        if (header.getLong(2) != APPLICATION_ID) {
            throw new SQLException(
                    "The journal file is a SQLite database of another application; choose another file.");
        }
        if (version > VERSION) {
            throw new SQLException(
                    "The journal file has schema version " + version + ", but this release supports only " + VERSION
                            + "; run the release that wrote it or a later one.");
        }
        return version;
    }

    private static void migrate(JournalConnection db, int fromVersion) throws SQLException {
        if (fromVersion < 1) {
            db.executeAll(V1_TABLES);
            db.execute("INSERT INTO store (identity) VALUES (lower(hex(randomblob(16))))");
            db.execute("PRAGMA application_id = " + APPLICATION_ID);
        }
        if (fromVersion < 2) {
            db.execute(V2_STATE_TABLE);
        }
        if (fromVersion < 3) {
            createEventTables(db, fromVersion);
        }
        // Files of earlier releases have version 3 without this table.
        ErasureTable.createIfMissing(db);
        db.execute("PRAGMA user_version = " + VERSION);
    }

    private static void createEventTables(JournalConnection db, int fromVersion) throws SQLException {
        if (fromVersion == 0) {
            db.executeAll(V3_EVENT_TABLES);
        } else {
            LegacyEventMigration.renameOldTable(db);
            db.executeAll(V3_EVENT_TABLES);
            LegacyEventMigration.migrateEvents(db);
        }
    }
}
