package dev.muster.persistence.sqlite;

import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The one thread of this JVM that writes to one file. It takes what waits in a bounded queue and commits it as one
 * {@code BEGIN IMMEDIATE} transaction. If a piece of work fails in it, all are written again, each under a savepoint, so that
 * one takes back its own changes and nothing else. A future completes only after the commit. When the transaction as a whole fails, all of
 * it failed, unless that was for a lock, and the next starts on a fresh connection if this one had begun. Meanwhile the thread looks every
 * second whether the file takes writes again, so that a node that gets no requests because of it comes back, too.
 *
 * <p>While another process holds the write lock, each write waits for it as long as the busy timeout after it was queued, and no longer,
 * however many wait before it or with it.
 */
final class SqliteWriter implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(SqliteWriter.class);
    private static final WriteTask<?> SHUTDOWN = new WriteTask<>(db -> "closed");
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    /** Between attempts at a transaction that finds a lock after it has begun, which costs a connection each. */
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final SqliteFaultTracker faultTracker;
    private final WalCheckpointer checkpointer;
    private final BlockingQueue<WriteTask<?>> queue;
    private final Thread thread;
    private boolean isClosed;
    /** Touched by the writer thread alone. */
    private @Nullable JournalConnection connection;

    SqliteWriter(SqliteSettings settings, PinnedFile file, SqliteFaultTracker faultTracker) {
        this.settings = settings;
        this.file = file;
        this.faultTracker = faultTracker;
        this.checkpointer = new WalCheckpointer(settings.file(), System.nanoTime());
        this.queue = new LinkedBlockingQueue<>(settings.queueWrites());
        this.thread = new Thread(this::writeUntilClosed, "muster-sqlite-writer");
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Queues work, which may run twice; nothing of the first run is kept then. The future fails at once if the queue is full or the writer is closed. */
    <T extends @Nullable Object> CompletableFuture<T> submit(JournalConnection.SqlWork<T> work) {
        WriteTask<T> task = new WriteTask<>(work);
        synchronized (this) {
            if (isClosed) {
                task.fail(new IllegalStateException("The journal file [" + settings.file() + "] is closed."));
            } else if (!queue.offer(task)) {
                task.fail(new IllegalStateException("The journal file [" + settings.file() + "] is overloaded: "
                        + settings.queueWrites() + " writes are waiting already; slow down or raise queue-writes."));
            }
        }
        return task.future;
    }

    /** Writes what was queued, then ends the thread and closes the connection. */
    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        try {
            queue.put(SHUTDOWN);
            thread.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeUntilClosed() {
        List<WriteTask<?>> batch = new ArrayList<>();
        boolean isShuttingDown = false;
        while (!isShuttingDown) {
            batch.add(awaitNextTask());
            queue.drainTo(batch, settings.batchWrites() - 1);
            isShuttingDown = batch.remove(SHUTDOWN);
            while (!batch.isEmpty()) {
                commitBatch(batch);
            }
        }
        discardConnection();
    }

    /** What was queued first; while there is a fault, a write that changes nothing if that does not come soon. */
    private WriteTask<?> awaitNextTask() {
        try {
            WriteTask<?> queued = queue.poll(PROBE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            while (queued == null && !faultTracker.hasTransientFault()) {
                runIdleChecks();
                queued = queue.poll(PROBE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            }
            return queued == null ? new WriteTask<>(db -> db.update("UPDATE store SET identity = identity")) : queued;
        } catch (InterruptedException interrupted) {
            throw new AssertionError("The SQLite writer thread must not be interrupted", interrupted);
        }
    }

    /** So that what is wrong with its place is known and logged at once, not with the next write. */
    private void runIdleChecks() {
        try {
            file.requireInPlace();
        } catch (SQLException displaced) {
            if (faultTracker.recordFailure(displaced)) {
                LOG.warn("The journal [{}] does not accept writes", settings.file(), displaced);
            }
            return;
        }
        if (connection != null) {
            checkpointIfDue();
        }
    }

    /** Leaves those in the batch that are to be tried again. */
    @SuppressWarnings("CatchingUnchecked") // whatever broke, the callers must hear of it and the thread must go on
    private void commitBatch(List<WriteTask<?>> batch) {
        boolean hasBegun = false;
        try {
            JournalConnection db = getOrOpenConnection();
            db.begin(deadlineNanos(batch.get(0)));
            hasBegun = true;
            runAndCommit(db, batch);
        } catch (SQLException failure) {
            if (hasBegun || !SqliteErrors.isBusy(failure)) {
                discardConnection();
            }
            failUnretryableTasks(batch, SqliteErrors.withExplanation(settings.file(), failure));
            if (hasBegun && !batch.isEmpty()) {
                LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
            }
            return;
        } catch (RuntimeException | Error failure) {
            discardConnection();
            LOG.error(
                    "Failed to commit a transaction to the journal [{}] because of an unexpected error; {} "
                            + "writes failed",
                    settings.file(),
                    batch.size(),
                    failure);
            batch.forEach(task -> task.fail(failure));
            batch.clear();
            return;
        }
        if (faultTracker.recordSuccess()) {
            LOG.info("The journal [{}] accepts writes again", settings.file());
        }
        batch.forEach(WriteTask::complete);
        batch.clear();
        checkpointIfDue();
    }

    /** All of the batch, unless it was for a lock. */
    private void failUnretryableTasks(List<WriteTask<?>> batch, SQLException cause) {
        if (faultTracker.recordFailure(cause)) {
            LOG.warn(
                    "Failed to commit a transaction to the journal [{}]; it contained {} writes",
                    settings.file(),
                    batch.size(),
                    cause);
        }
        batch.removeIf(task -> {
            boolean mustFail = !SqliteErrors.isBusy(cause) || System.nanoTime() - deadlineNanos(task) >= 0;
            if (mustFail) {
                task.fail(cause);
            }
            return mustFail;
        });
    }

    private void checkpointIfDue() {
        try {
            checkpointer.checkpointIfDue(getOrOpenConnection(), System.nanoTime());
        } catch (SQLException | IOException failed) {
            LOG.warn("Failed to checkpoint the write-ahead log of the journal [{}]", settings.file(), failed);
            discardConnection();
        }
    }

    /**
     * In a transaction that has begun. Hardly any batch has a piece of work that fails, so only one that has is written piece by piece.
     */
    private void runAndCommit(JournalConnection db, List<WriteTask<?>> batch) throws SQLException {
        if (!tryRunAll(db, batch)) {
            db.execute("ROLLBACK");
            db.begin(deadlineNanos(batch.get(0)));
            for (WriteTask<?> task : batch) {
                task.runInSavepoint(db);
            }
        }
        file.requireInPlace();
        db.commit();
    }

    private long deadlineNanos(WriteTask<?> task) {
        return task.queuedNanos + settings.busyTimeout().toNanos();
    }

    private static boolean tryRunAll(JournalConnection db, List<WriteTask<?>> batch) throws SQLException {
        for (WriteTask<?> task : batch) {
            task.run(db);
            if (task.failure != null) {
                return false;
            }
        }
        return true;
    }

    private JournalConnection getOrOpenConnection() throws SQLException {
        JournalConnection open = connection;
        if (open == null) {
            open = file.open();
            connection = open;
        }
        return open;
    }

    private void discardConnection() {
        JournalConnection open = connection;
        connection = null;
        if (open != null) {
            open.closeQuietly();
        }
    }

    private static final class WriteTask<T extends @Nullable Object> {
        private final JournalConnection.SqlWork<T> work;
        private final long queuedNanos = System.nanoTime();
        private final CompletableFuture<T> future = new CompletableFuture<>();
        private @Nullable T result;
        private @Nullable Throwable failure;

        WriteTask(JournalConnection.SqlWork<T> work) {
            this.work = work;
        }

        /** Runs the work; a failure that lies in the work itself is kept for its caller. */
        void run(JournalConnection db) throws SQLException {
            failure = null;
            try {
                result = work.run(db);
            } catch (SQLException failed) {
                if (!SqliteErrors.isConstraintViolation(failed)) {
                    throw failed;
                }
                failure = failed;
            } catch (RuntimeException rejected) {
                failure = rejected;
            }
        }

        /** As {@link #run}, and takes back what it has changed if it fails. */
        void runInSavepoint(JournalConnection db) throws SQLException {
            db.execute("SAVEPOINT task");
            run(db);
            if (failure != null) {
                db.execute("ROLLBACK TO task");
            }
            db.execute("RELEASE task");
        }

        @SuppressWarnings("NullAway") // a result that is null is one that T allows
        void complete() {
            if (failure != null) {
                future.completeExceptionally(failure);
            } else {
                future.complete(result);
            }
        }

        void fail(Throwable cause) {
            future.completeExceptionally(cause);
        }
    }
}
