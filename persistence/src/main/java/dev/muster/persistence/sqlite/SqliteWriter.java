package dev.muster.persistence.sqlite;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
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
 * The single thread that writes to one journal file in this JVM. It drains a bounded queue and commits each batch as
 * one {@code BEGIN IMMEDIATE} transaction (group commit), so the writes that arrive during one flush share the next. A future completes only after the commit.
 *
 * <p>If a task fails, the batch is rolled back and run again with a savepoint around each task, so that only the failed
 * task is undone. If the transaction as a whole fails, all of its tasks fail, unless the cause was a lock. The next
 * transaction uses a new connection unless the failure was a lock that prevented this one from starting.
 *
 * <p>While another process holds the write lock, each task waits for at most the busy timeout, measured from when it
 * was queued. While there is a fault, the thread makes a trial write every second, so that a node recovers even if the fault
 * has stopped all traffic to it.
 */
final class SqliteWriter implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(SqliteWriter.class);
    private static final WriteTask<?> SHUTDOWN = new WriteTask<>(db -> "closed");
    private static final Duration TRIAL_INTERVAL = Duration.ofSeconds(1);

    /** Far more than the few pages that a failed write leaves free at the end of the write-ahead log. */
    static final int TRIAL_BYTES = 1 << 20;
    /**
     * The delay before retrying a transaction that hit a lock after it had started. Each such attempt costs a new
     * connection.
     */
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(10);

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final SqliteFaultTracker faultTracker;
    private final WalCheckpointer checkpointer;
    private final BlockingQueue<WriteTask<?>> queue;
    private final Thread thread;

    @GuardedBy("this")
    private boolean isClosed;
    /** The write connection, or null until the next transaction opens one. Accessed only by the writer thread. */
    private @Nullable JournalConnection connection;

    /** When a trial write may next interrupt the tasks. Accessed only by the writer thread. */
    private long nextTrialNanos = System.nanoTime();

    SqliteWriter(SqliteSettings settings, PinnedFile file, SqliteFaultTracker faultTracker, NodeThreads threads) {
        this.settings = settings;
        this.file = file;
        this.faultTracker = faultTracker;
        this.checkpointer = new WalCheckpointer(settings.file(), System.nanoTime());
        this.queue = new LinkedBlockingQueue<>(settings.queueWrites());
        this.thread = threads.newThread("muster-sqlite-writer", this::writeUntilClosed);
    }

    void start() {
        thread.start();
    }

    /**
     * Queues work. It may run more than once, in which case the earlier runs are rolled back. The future fails
     * immediately if the queue is full or the writer is closed.
     */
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

    /** Writes the queued tasks, then stops the thread and closes the connection. */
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
            WriteTask<?> first = pollTask();
            if (first != null) {
                batch.add(first);
                queue.drainTo(batch, settings.batchWrites() - 1);
                isShuttingDown = batch.remove(SHUTDOWN);
                commitAll(batch, false);
                if (!isShuttingDown && faultTracker.needsTrial() && System.nanoTime() - nextTrialNanos >= 0) {
                    runTrialWrite();
                }
            } else if (faultTracker.hasTransientFault()) {
                runTrialWrite();
            } else {
                runIdleChecks();
            }
        }
        discardConnection();
    }

    /** The trial has its own transaction, so that it cannot fail a smaller write for which there is room. */
    private void runTrialWrite() {
        commitAll(new ArrayList<>(List.of(new WriteTask<>(db -> FileMarkers.insertAndDelete(db, TRIAL_BYTES)))), true);
        nextTrialNanos = System.nanoTime() + TRIAL_INTERVAL.toNanos();
    }

    private void commitAll(List<WriteTask<?>> batch, boolean isTrial) {
        while (!batch.isEmpty()) {
            commitBatch(batch, isTrial);
        }
    }

    /** Returns the next task, or null if none arrives within the trial interval. */
    private @Nullable WriteTask<?> pollTask() {
        try {
            return queue.poll(TRIAL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            throw new AssertionError("The SQLite writer thread must not be interrupted", interrupted);
        }
    }

    /**
     * Runs while idle, so that a moved or replaced file is reported immediately instead of at the next write. Also runs
     * a checkpoint if one is due.
     */
    private void runIdleChecks() {
        try {
            file.requireNotMovedOrReplaced();
        } catch (SQLException displaced) {
            if (faultTracker.recordFailureAndCheckIfKindChanged(displaced)) {
                LOG.warn("The journal [{}] does not accept writes", settings.file(), displaced);
            }
            return;
        }
        if (connection != null) {
            checkpointIfDue();
        }
    }

    /** Commits a batch and removes the finished tasks from it. The remaining tasks must be retried. */
    // After any failure, the callers must be notified and the thread must keep running.
    @SuppressWarnings("CatchingUnchecked")
    private void commitBatch(List<WriteTask<?>> batch, boolean isTrial) {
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
        if (faultTracker.recordSuccessAndCheckIfFaultCleared(isTrial)) {
            LOG.info("The journal [{}] accepts writes again", settings.file());
        }
        batch.forEach(WriteTask::complete);
        batch.clear();
        checkpointIfDue();
    }

    /**
     * Fails the tasks of a batch whose transaction failed, and removes them from it. If the cause is a locked database,
     * tasks that have not reached their deadline stay in the batch to be retried.
     */
    private void failUnretryableTasks(List<WriteTask<?>> batch, SQLException cause) {
        if (faultTracker.recordFailureAndCheckIfKindChanged(cause)) {
            nextTrialNanos = System.nanoTime() + TRIAL_INTERVAL.toNanos();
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
     * Runs a batch in the open transaction and commits it. Savepoints are used only after a task has failed, which is
     * rare.
     */
    private void runAndCommit(JournalConnection db, List<WriteTask<?>> batch) throws SQLException {
        if (!tryRunAllTasks(db, batch)) {
            db.execute("ROLLBACK");
            db.begin(deadlineNanos(batch.get(0)));
            for (WriteTask<?> task : batch) {
                task.runInSavepoint(db);
            }
        }
        file.requireNotMovedOrReplaced();
        db.commit();
    }

    private long deadlineNanos(WriteTask<?> task) {
        return task.queuedNanos + settings.busyTimeout().toNanos();
    }

    private static boolean tryRunAllTasks(JournalConnection db, List<WriteTask<?>> batch) throws SQLException {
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

        /** Runs the work. A failure that affects only this task is saved for its caller instead of being thrown. */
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

        /** Like {@link #run}, but rolls back the task's changes if it fails. */
        void runInSavepoint(JournalConnection db) throws SQLException {
            db.execute("SAVEPOINT task");
            run(db);
            if (failure != null) {
                db.execute("ROLLBACK TO task");
            }
            db.execute("RELEASE task");
        }

        @SuppressWarnings("NullAway") // The result is null only if T allows null.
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
