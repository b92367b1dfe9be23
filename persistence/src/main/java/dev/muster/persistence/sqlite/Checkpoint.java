package dev.muster.persistence.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Keeps the write-ahead log from growing without end, and what was deleted from staying in it. SQLite copies it into the file by itself, and begins
 * it anew when nobody has written meanwhile; of several busy writers, one always has. So whoever finds it large, or has not emptied it for a while,
 * holds the others up for the moment that the rest takes. Not thread safe: the writer thread owns it.
 */
final class Checkpoint {
    /** What the log's file keeps when it begins anew, too. */
    static final long LARGEST_LOG_BYTES = 64 << 20;
    /** How much more is written before the next attempt when a long read has hindered one. */
    private static final long PATIENCE_BYTES = 16 << 20;
    /** The log still has what was deleted, and the file does too until the log is copied into it. */
    static final Duration LONGEST = Duration.ofMinutes(1);

    private final Path log;
    private long dueBytes = LARGEST_LOG_BYTES;
    private long lastNanos;

    Checkpoint(Path database, long nowNanos) {
        this.log = JournalFiles.logOf(database);
        this.lastNanos = nowNanos;
    }

    /** To be called after commits and when there are none, outside of a transaction. */
    void ifDue(Statements statements, long nowNanos) throws SQLException, IOException {
        long bytes = Files.size(log);
        boolean isOld = bytes > 0 && nowNanos - lastNanos >= LONGEST.toNanos();
        if (bytes >= dueBytes || isOld) {
            lastNanos = nowNanos;
            boolean isHindered = statements.number("PRAGMA wal_checkpoint(TRUNCATE)") != 0;
            dueBytes = isHindered ? Math.max(bytes + PATIENCE_BYTES, LARGEST_LOG_BYTES) : LARGEST_LOG_BYTES;
        }
    }
}
