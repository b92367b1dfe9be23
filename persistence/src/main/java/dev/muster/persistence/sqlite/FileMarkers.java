package dev.muster.persistence.sqlite;

import java.sql.SQLException;
import java.util.UUID;

/**
 * Random tokens that nodes write into the journal file to verify that they share it. A copy of the file contains only
 * the tokens written before it was made. The table is created with the first token, and earlier releases ignore it.
 */
final class FileMarkers {
    /** How many markers are retained. Each node start writes one, which is needed only while that node joins. */
    static final int MAX_MARKERS = 1000;

    private FileMarkers() {}

    /** Inserts a new marker, deletes the oldest ones beyond the limit, and returns the new one. */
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
