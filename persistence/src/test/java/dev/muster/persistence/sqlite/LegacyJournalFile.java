package dev.muster.persistence.sqlite;

import java.util.ArrayList;
import java.util.List;

/** A journal file in the schemas of earlier releases, with a few events. These statements must never change. */
final class LegacyJournalFile {
    static final String IDENTITY = "00112233445566778899aabbccddeeff";

    private static final List<String> FIRST = List.of(
            "PRAGMA journal_mode = WAL",
            "CREATE TABLE store (identity TEXT NOT NULL)",
            """
            CREATE TABLE event (
                persistence_id TEXT NOT NULL,
                sequence_nr INTEGER NOT NULL,
                writer_uuid TEXT NOT NULL,
                adapter_manifest TEXT NOT NULL,
                timestamp INTEGER NOT NULL,
                serializer_id INTEGER NOT NULL,
                serializer_manifest TEXT NOT NULL,
                payload BLOB NOT NULL,
                metadata_serializer_id INTEGER,
                metadata_manifest TEXT,
                metadata BLOB,
                PRIMARY KEY (persistence_id, sequence_nr)) WITHOUT ROWID""",
            """
            CREATE TABLE fence (
                persistence_id TEXT NOT NULL PRIMARY KEY,
                epoch INTEGER NOT NULL,
                deleted_to INTEGER NOT NULL) WITHOUT ROWID""",
            """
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
                PRIMARY KEY (persistence_id, sequence_nr))""",
            "INSERT INTO store VALUES ('" + IDENTITY + "')",
            "INSERT INTO fence VALUES ('a|1', 7, 3), ('b|2', 2, 0)",
            """
            INSERT INTO event VALUES
                ('b|2', 1, 'w', '', 11, 20, '', 'one', NULL, NULL, NULL),
                ('a|1', 4, 'w', '', 12, 20, '', 'four', NULL, NULL, NULL),
                ('a|1', 5, 'w', '', 13, 20, '', 'five', NULL, NULL, NULL)""",
            "PRAGMA application_id = 1299542900",
            "PRAGMA user_version = 1");

    private static final List<String> SECOND = List.of("""
            CREATE TABLE state (
                persistence_id TEXT NOT NULL PRIMARY KEY,
                epoch INTEGER NOT NULL,
                revision INTEGER NOT NULL,
                timestamp INTEGER NOT NULL,
                serializer_id INTEGER,
                serializer_manifest TEXT,
                payload BLOB)""", "PRAGMA user_version = 2");

    private LegacyJournalFile() {}

    /** Returns the statements that create a file with the given schema version. */
    static List<String> ofVersion(int version) {
        List<String> statements = new ArrayList<>(FIRST);
        if (version == 2) {
            statements.addAll(SECOND);
        }
        return statements;
    }
}
