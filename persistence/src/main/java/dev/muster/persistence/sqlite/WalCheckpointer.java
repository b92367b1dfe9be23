package dev.muster.persistence.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Forces checkpoints, so that the write-ahead log (WAL) stays bounded and deleted data does not linger in it. Not
 * thread safe; owned by the writer thread.
 *
 * <p>SQLite checkpoints automatically, but it resets the WAL only if no process wrote during the checkpoint, which
 * never happens with several busy writers. A writer that finds the WAL too large or too old therefore runs a truncating
 * checkpoint, which briefly blocks the other writers.
 */
final class WalCheckpointer {
    /** The WAL size that triggers a checkpoint. SQLite also truncates the WAL file to this size when it resets it. */
    static final long MAX_WAL_BYTES = 64 << 20;
    /** How much the WAL must grow before the next attempt if a long read has blocked a checkpoint. */
    private static final long RETRY_AFTER_BYTES = 16 << 20;
    /**
     * Bounds how long deleted data survives, because both the WAL and the database file contain it until a checkpoint.
     */
    static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

    private final Path walFile;
    private long thresholdBytes = MAX_WAL_BYTES;
    private long lastCheckpointNanos;

    WalCheckpointer(Path database, long nowNanos) {
        this.walFile = JournalFiles.walPathOf(database);
        this.lastCheckpointNanos = nowNanos;
    }

    /**
     * Runs a checkpoint if the WAL is too large or too old. Call it after commits and while idle, outside any
     * transaction.
     */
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
