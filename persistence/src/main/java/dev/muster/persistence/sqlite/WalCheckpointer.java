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
final class WalCheckpointer {
    /** What the log's file keeps when it begins anew, too. */
    static final long MAX_WAL_BYTES = 64 << 20;
    /** How much more is written before the next attempt when a long read has hindered one. */
    private static final long RETRY_AFTER_BYTES = 16 << 20;
    /** The log still has what was deleted, and the file does too until the log is copied into it. */
    static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

    private final Path walFile;
    private long thresholdBytes = MAX_WAL_BYTES;
    private long lastCheckpointNanos;

    WalCheckpointer(Path database, long nowNanos) {
        this.walFile = JournalFiles.walPathOf(database);
        this.lastCheckpointNanos = nowNanos;
    }

    /** To be called after commits and when there are none, outside of a transaction. */
    void checkpointIfDue(JournalConnection db, long nowNanos) throws SQLException, IOException {
        long bytes = Files.size(walFile);
        boolean isOverdue = bytes > 0 && nowNanos - lastCheckpointNanos >= MAX_INTERVAL.toNanos();
        if (bytes >= thresholdBytes || isOverdue) {
            lastCheckpointNanos = nowNanos;
            boolean wasBlocked = db.queryLong("PRAGMA wal_checkpoint(TRUNCATE)") != 0;
            thresholdBytes = wasBlocked ? Math.max(bytes + RETRY_AFTER_BYTES, MAX_WAL_BYTES) : MAX_WAL_BYTES;
        }
    }
}
