package dev.muster.persistence.sqlite;

import java.sql.SQLException;
import java.util.UUID;

/**
 * Random tokens that nodes write into the journal file to verify that they share it. A copy of the file contains only
 * the tokens written before it was made. The table is created with the first token.
 */
final class FileMarkers {
    /**
     * How many of the random tokens are kept in the file. Each node writes one when it starts, and needs it only while
     * it joins the cluster.
     */
    static final int MAX_MARKERS = 1000;

    static final String CREATE_TABLE =
            "CREATE TABLE IF NOT EXISTS mark (number INTEGER PRIMARY KEY, text TEXT NOT NULL)";

    private FileMarkers() {}

    /** Writes a new random token into the journal file and returns it. Deletes the oldest tokens beyond the limit. */
    static String insertNew(JournalConnection db) throws SQLException {
        String marker = UUID.randomUUID().toString();
        db.execute(CREATE_TABLE);
        db.update("INSERT INTO mark (text) VALUES (?)", marker);
        db.update("DELETE FROM mark WHERE number <= (SELECT max(number) FROM mark) - ?", MAX_MARKERS);
        return marker;
    }

    /**
     * Makes the transaction write this many bytes without leaving a row. With {@code secure_delete}, SQLite also writes
     * the pages that it has freed again.
     */
    static int insertAndDelete(JournalConnection db, int bytes) throws SQLException {
        db.execute(CREATE_TABLE);
        db.update("INSERT INTO mark (text) VALUES (zeroblob(?))", bytes);
        return db.update("DELETE FROM mark WHERE number = last_insert_rowid()");
    }

    static boolean contains(JournalConnection db, String marker) throws SQLException {
        return db.queryLong("SELECT count(*) FROM mark WHERE text = ?", marker) > 0;
    }
}
