package dev.muster.persistence.sqlite;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A small thread pool that runs read-only queries on one file, each on its own pooled connection. In WAL mode, reads do
 * not wait for writers.
 */
final class SqliteReaderPool implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(SqliteReaderPool.class);
    private static final int MAX_QUEUED_READS = 100_000;
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final SqliteFaultTracker faultTracker;
    private final ThreadPoolExecutor threads;

    @GuardedBy("idleConnections")
    private final Deque<JournalConnection> idleConnections = new ArrayDeque<>();
    /**
     * Whether the pool is closed, in which case a read that finishes late closes its connection instead of returning
     * it. Guarded by {@link #idleConnections}.
     */
    @GuardedBy("idleConnections")
    private boolean isClosed;

    SqliteReaderPool(SqliteSettings settings, PinnedFile file, SqliteFaultTracker faultTracker, NodeThreads owner) {
        this(settings, file, faultTracker, owner, "muster-sqlite-reader", settings.readers());
    }

    SqliteReaderPool(
            SqliteSettings settings,
            PinnedFile file,
            SqliteFaultTracker faultTracker,
            NodeThreads owner,
            String name,
            int size) {
        this.settings = settings;
        this.file = file;
        this.faultTracker = faultTracker;
        this.threads = owner.newFixedPool(owner.numbered(name), size, MAX_QUEUED_READS);
    }

    /** Runs a read on a pool thread. The future fails immediately if the queue is full or the pool is closed. */
    <T extends @Nullable Object> CompletableFuture<T> submit(JournalConnection.SqlWork<T> read) {
        CompletableFuture<T> future = new CompletableFuture<>();
        try {
            threads.execute(() -> executeRead(read, future));
        } catch (RejectedExecutionException rejected) {
            future.completeExceptionally(new IllegalStateException(
                    "The journal file [" + settings.file() + "] is closed or has too many reads waiting.", rejected));
        }
        return future;
    }

    /** Rejects further reads, waits up to 10 s for the submitted ones, and closes the connections. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            threads.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        synchronized (idleConnections) {
            isClosed = true;
            idleConnections.forEach(JournalConnection::closeQuietly);
            idleConnections.clear();
        }
    }

    private <T extends @Nullable Object> void executeRead(
            JournalConnection.SqlWork<T> read, CompletableFuture<T> future) {
        JournalConnection db = null;
        try {
            db = pollIdleConnection();
            if (db == null) {
                db = file.open();
            }
            T result = read.run(db);
            releaseConnection(db);
            future.complete(result);
        } catch (Throwable failed) { // Pekko's serialization throws checked exceptions that it does not declare.
            if (db != null) {
                db.closeQuietly();
            }
            future.completeExceptionally(failed instanceof SQLException sql ? explainAndRecordDamage(sql) : failed);
        }
    }

    /**
     * Adds the cause and remedy to a read error, and records a store fault if the file is corrupt. Only corruption is
     * recorded here, because it is permanent and may show only on reads. The next write detects any other fault.
     */
    private SQLException explainAndRecordDamage(SQLException failed) {
        SQLException explained = SqliteErrors.withExplanation(settings.file(), failed);
        if (SqliteErrors.faultKindOf(explained) == StoreFault.Kind.DAMAGED
                && faultTracker.recordFailureAndCheckIfKindChanged(explained)) {
            LOG.error("Failed to read the journal [{}]", settings.file(), explained);
        }
        return explained;
    }

    private @Nullable JournalConnection pollIdleConnection() {
        synchronized (idleConnections) {
            return idleConnections.poll();
        }
    }

    private void releaseConnection(JournalConnection db) {
        synchronized (idleConnections) {
            if (!isClosed) {
                idleConnections.push(db);
                return;
            }
        }
        db.closeQuietly();
    }
}
