package dev.muster.persistence.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** The tables, and the version of them that the file carries in {@code user_version}. */
final class SqliteSchema {
    /** The version this code reads and writes. */
    static final int VERSION = 3;

    /** "Must" in ASCII: tells our files from other SQLite databases. */
    private static final int APPLICATION_ID = 0x4d757374;

    /** Those of version 1 that are still so. */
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

    /** Since version 2. */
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
     * Since version 3. Events stand in the order in which they were committed, by a number that is never given twice, so that a reader can
     * go on where it was. Each knows the one before it of the same entity, and the entity knows its last; an index over all events would
     * cost a page for each write. An event without a payload says that those of its entity up to it were deleted.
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

    /** One statement, so one moment: another process may be creating the tables between two. */
    private static final String SELECT_HEADER = """
            SELECT (SELECT user_version FROM pragma_user_version),
                (SELECT application_id FROM pragma_application_id),
                (SELECT count(*) FROM sqlite_master)""";

    private SqliteSchema() {}

    /** Refuses a file of another application or of a newer version. */
    static void requireCompatible(JournalConnection db) throws SQLException {
        readVersion(db);
    }

    /**
     * Creates the tables in an empty file, and those that are missing in a file of an older version, which releases that know
     * only that version cannot open from then on; refuses a file of another application or of a newer version.
     */
    static void createOrMigrate(JournalConnection db) throws SQLException {
        if (readVersion(db) == VERSION) {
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

    /** After some failures, such as a full disk, SQLite has done so itself. */
    private static void rollBack(JournalConnection db, SQLException cause) {
        try {
            db.execute("ROLLBACK");
        } catch (SQLException rollbackFailure) {
            cause.addSuppressed(rollbackFailure);
        }
    }

    /** The version that the file has; 0 if it is empty. */
    private static int readVersion(JournalConnection db) throws SQLException {
        try (ResultSet header = db.query(SELECT_HEADER)) {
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
