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
    private static final Task<?> LAST = new Task<>(statements -> "closed");
    private static final Duration BETWEEN_PROBES = Duration.ofSeconds(1);
    /** Between attempts at a transaction that finds a lock after it has begun, which costs a connection each. */
    private static final Duration BETWEEN_ATTEMPTS = Duration.ofMillis(10);

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final Condition condition;
    private final Checkpoint checkpoint;
    private final BlockingQueue<Task<?>> queue;
    private final Thread thread;
    private boolean isClosed;
    /** Touched by the writer thread alone. */
    private @Nullable Statements current;

    SqliteWriter(SqliteSettings settings, PinnedFile file, Condition condition) {
        this.settings = settings;
        this.file = file;
        this.condition = condition;
        this.checkpoint = new Checkpoint(settings.file(), System.nanoTime());
        this.queue = new LinkedBlockingQueue<>(settings.queueWrites());
        this.thread = new Thread(this::writeUntilClosed, "muster-sqlite-writer");
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Queues work, which may run twice; nothing of the first run is kept then. The future fails at once if the queue is full or the writer is closed. */
    <T extends @Nullable Object> CompletableFuture<T> submit(Statements.Work<T> work) {
        Task<T> task = new Task<>(work);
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
            queue.put(LAST);
            thread.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeUntilClosed() {
        List<Task<?>> batch = new ArrayList<>();
        boolean isLast = false;
        while (!isLast) {
            batch.add(next());
            queue.drainTo(batch, settings.batchWrites() - 1);
            isLast = batch.remove(LAST);
            while (!batch.isEmpty()) {
                commit(batch);
            }
        }
        abandonConnection();
    }

    /** What was queued first; while there is a fault, a write that changes nothing if that does not come soon. */
    private Task<?> next() {
        try {
            Task<?> queued = queue.poll(BETWEEN_PROBES.toNanos(), TimeUnit.NANOSECONDS);
            while (queued == null && !condition.isPassing()) {
                lookAtFile();
                queued = queue.poll(BETWEEN_PROBES.toNanos(), TimeUnit.NANOSECONDS);
            }
            return queued == null
                    ? new Task<>(statements -> statements.update("UPDATE store SET identity = identity"))
                    : queued;
        } catch (InterruptedException interrupted) {
            throw new AssertionError("Nobody interrupts the writer thread", interrupted);
        }
    }

    /** So that what is wrong with its place is known and logged at once, not with the next write. */
    private void lookAtFile() {
        try {
            file.requireInPlace();
        } catch (SQLException displaced) {
            if (condition.failed(displaced)) {
                LOG.warn("[{}] takes no writes", settings.file(), displaced);
            }
            return;
        }
        if (current != null) {
            keepLogSmall();
        }
    }

    /** Leaves those in the batch that are to be tried again. */
    @SuppressWarnings("CatchingUnchecked") // whatever broke, the callers must hear of it and the thread must go on
    private void commit(List<Task<?>> batch) {
        boolean hasBegun = false;
        try {
            Statements statements = openStatements();
            statements.begin(deadlineNanos(batch.get(0)));
            hasBegun = true;
            write(statements, batch);
        } catch (SQLException broken) {
            if (hasBegun || !SqliteFailure.isBusy(broken)) {
                abandonConnection();
            }
            failOverdue(batch, SqliteFailure.explained(settings.file(), broken));
            if (hasBegun && !batch.isEmpty()) {
                LockSupport.parkNanos(BETWEEN_ATTEMPTS.toNanos());
            }
            return;
        } catch (RuntimeException | Error broken) {
            abandonConnection();
            LOG.error("[{}] did not get a transaction of [{}] writes", settings.file(), batch.size(), broken);
            batch.forEach(task -> task.fail(broken));
            batch.clear();
            return;
        }
        if (condition.works()) {
            LOG.info("[{}] takes writes again", settings.file());
        }
        batch.forEach(Task::complete);
        batch.clear();
        keepLogSmall();
    }

    /** All of the batch, unless it was for a lock. */
    private void failOverdue(List<Task<?>> batch, SQLException cause) {
        if (condition.failed(cause)) {
            LOG.warn("[{}] did not take a transaction of [{}] writes", settings.file(), batch.size(), cause);
        }
        batch.removeIf(task -> {
            boolean isOver = !SqliteFailure.isBusy(cause) || System.nanoTime() - deadlineNanos(task) >= 0;
            if (isOver) {
                task.fail(cause);
            }
            return isOver;
        });
    }

    private void keepLogSmall() {
        try {
            checkpoint.ifDue(openStatements(), System.nanoTime());
        } catch (SQLException | IOException failed) {
            LOG.warn("[{}] has a log that could not be copied into it", settings.file(), failed);
            abandonConnection();
        }
    }

    /**
     * In a transaction that has begun. Hardly any batch has a piece of work that fails, so only one that has is written piece by piece.
     */
    private void write(Statements statements, List<Task<?>> batch) throws SQLException {
        if (!allSucceed(statements, batch)) {
            statements.execute("ROLLBACK");
            statements.begin(deadlineNanos(batch.get(0)));
            for (Task<?> task : batch) {
                task.runAlone(statements);
            }
        }
        file.requireInPlace();
        statements.commit();
    }

    private long deadlineNanos(Task<?> task) {
        return task.queuedNanos + settings.busyTimeout().toNanos();
    }

    private static boolean allSucceed(Statements statements, List<Task<?>> batch) throws SQLException {
        for (Task<?> task : batch) {
            task.run(statements);
            if (task.failure != null) {
                return false;
            }
        }
        return true;
    }

    private Statements openStatements() throws SQLException {
        Statements open = current;
        if (open == null) {
            open = file.open();
            current = open;
        }
        return open;
    }

    private void abandonConnection() {
        Statements open = current;
        current = null;
        if (open != null) {
            open.abandon();
        }
    }

    private static final class Task<T extends @Nullable Object> {
        private final Statements.Work<T> work;
        private final long queuedNanos = System.nanoTime();
        private final CompletableFuture<T> future = new CompletableFuture<>();
        private @Nullable T result;
        private @Nullable Throwable failure;

        Task(Statements.Work<T> work) {
            this.work = work;
        }

        /** Runs the work; a failure that lies in the work itself is kept for its caller. */
        void run(Statements statements) throws SQLException {
            failure = null;
            try {
                result = work.run(statements);
            } catch (SQLException failed) {
                if (!SqliteFailure.isOfWorkAlone(failed)) {
                    throw failed;
                }
                failure = failed;
            } catch (RuntimeException refused) {
                failure = refused;
            }
        }

        /** As {@link #run}, and takes back what it has changed if it fails. */
        void runAlone(Statements statements) throws SQLException {
            statements.execute("SAVEPOINT task");
            run(statements);
            if (failure != null) {
                statements.execute("ROLLBACK TO task");
            }
            statements.execute("RELEASE task");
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
