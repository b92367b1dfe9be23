package dev.muster.persistence.sqlite;

import java.sql.SQLException;
import java.util.UUID;

/**
 * Random texts that nodes leave in a file, so that others find them if they have the same one: a copy has only those that were left before
 * it was made. The table is made with the first of them, and earlier releases pass over it.
 */
final class FileMarkers {
    /** How many are kept. Each start of a node leaves one, which is looked for while that node joins. */
    static final int MAX_MARKERS = 1000;

    private FileMarkers() {}

    /** Leaves a new one, and takes away those that are old. */
    static String insertNew(JournalConnection db) throws SQLException {
        String marker = UUID.randomUUID().toString();
        db.execute("CREATE TABLE IF NOT EXISTS mark (number INTEGER PRIMARY KEY, text TEXT NOT NULL)");
        db.update("INSERT INTO mark (text) VALUES (?)", marker);
        db.update("DELETE FROM mark WHERE number <= (SELECT max(number) FROM mark) - ?", MAX_MARKERS);
        return marker;
    }

    static boolean contains(JournalConnection db, String marker) throws SQLException {
        return db.queryLong("SELECT count(*) FROM mark WHERE text = ?", marker) > 0;
    }
}
