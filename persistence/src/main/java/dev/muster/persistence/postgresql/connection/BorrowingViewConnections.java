package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import dev.muster.persistence.store.PooledConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Borrows a connection from an application's data source for each task, in a database that need not hold a store. */
public final class BorrowingViewConnections implements ViewConnections, AutoCloseable {
    private static final int MAX_QUEUED_TASKS = 1000;
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(10), Duration.ofMillis(500));

    /** How long a transaction may wait for its client before a task that needs its locks terminates it. */
    private static final Duration MAX_CLIENT_SILENCE = Duration.ofSeconds(5);

    private final PostgresqlSettings settings;
    private final DataSource dataSource;
    private final NodeThreads threads;
    private final Logins logins = new Logins();
    private final ThreadPoolExecutor writers;
    private final ThreadPoolExecutor readers;

    public BorrowingViewConnections(PostgresqlSettings settings, DataSource dataSource, NodeThreads threads) {
        this.settings = settings;
        this.dataSource = dataSource;
        this.threads = threads;
        this.writers = threads.newFixedPool(threads.numbered("muster-view-writer"), 1, MAX_QUEUED_TASKS);
        this.readers = threads.newFixedPool(threads.numbered("muster-view-reader"), 2, MAX_QUEUED_TASKS);
    }

    @Override
    public <R> CompletableFuture<R> run(Purpose purpose, long deadlineNanos, Task<R> task) {
        Attempts<R> attempts = new Attempts<>(
                purpose == Purpose.QUERY || purpose == Purpose.LISTING ? readers : writers, deadlineNanos, task);
        attempts.queue();
        return attempts.result;
    }

    @Override
    public PostgresqlSettings settings() {
        return settings;
    }

    /** Fails the queued tasks and all later ones, without waiting for the running ones. Leaves the data source open. */
    @Override
    public void close() {
        writers.shutdown();
        readers.shutdown();
    }

    private final class Attempts<R> {
        final CompletableFuture<R> result = new CompletableFuture<>();

        private final Executor pool;
        private final long deadlineNanos;
        private final Task<R> task;
        private int failures;

        Attempts(Executor pool, long deadlineNanos, Task<R> task) {
            this.pool = pool;
            this.deadlineNanos = deadlineNanos;
            this.task = task;
        }

        void queue() {
            try {
                pool.execute(this::attempt);
            } catch (RejectedExecutionException rejected) {
                result.completeExceptionally(
                        readers.isShutdown()
                                ? closed()
                                : new RejectedExecutionException(settings.describe() + " is overloaded: "
                                        + MAX_QUEUED_TASKS + " requests of views are waiting already"));
            }
        }

        @SuppressWarnings("CatchingUnchecked") // The connection is user code, and the caller must get a result.
        private void attempt() {
            if (readers.isShutdown()) {
                result.completeExceptionally(closed());
                return;
            }
            try {
                result.complete(runOnBorrowedConnection(task));
            } catch (SQLException error) {
                Duration delay = Duration.ofNanos(BACKOFF.jitteredNanos(
                        ++failures, ThreadLocalRandom.current().nextDouble()));
                // Giving up a little early reports the cause instead of a timeout.
                if (SqlErrors.isTransient(error) && System.nanoTime() + 2 * delay.toNanos() - deadlineNanos < 0) {
                    threads.delayed(delay).execute(this::queue);
                } else {
                    result.completeExceptionally(new IllegalStateException(SqlErrors.describe(settings, error), error));
                }
            } catch (RuntimeException | Error unexpected) {
                result.completeExceptionally(unexpected);
            }
        }
    }

    private IllegalStateException closed() {
        return new IllegalStateException("The store of views in " + settings.describe() + " is closed.");
    }

    private <R> R runOnBorrowedConnection(Task<R> task) throws SQLException {
        Connection borrowed = logins.attempt(() -> Connector.borrow(dataSource));
        // The network timeout covers only reads, but a write to a server that has vanished blocks too.
        AtomicReference<@Nullable Connection> abortable = new AtomicReference<>(borrowed);
        ScheduledTask watchdog = threads.schedule(
                settings.timeout().plusSeconds(1), Runnable::run, () -> abort(abortable.getAndSet(null)));
        Connection connection = borrowed;
        boolean isReusable = false;
        try {
            connection = BorrowedConnection.wrap(borrowed);
            connection.setNetworkTimeout(Runnable::run, (int) settings.timeout().toMillis());
            connection.setAutoCommit(true);
            Transaction transaction = new Transaction(connection, settings, false);
            try {
                R value = task.run(transaction::commit);
                isReusable = true;
                return value;
            } catch (SQLException error) {
                isReusable = SqlErrors.wasRolledBack(error)
                        && (!SqlErrors.isTransient(error) || tryTerminateAbandonedBackends(transaction));
                throw error;
            }
        } finally {
            watchdog.cancel();
            if (abortable.getAndSet(null) != null && isReusable) {
                giveBack(connection);
            } else {
                Connector.discard(connection);
            }
        }
    }

    /** Does the work of {@link Housekeeping} on demand. Returns whether the connection is still usable. */
    private boolean tryTerminateAbandonedBackends(Transaction transaction) {
        try {
            Housekeeping.terminateAbandonedBackends(transaction::commit, settings, MAX_CLIENT_SILENCE);
            return true;
        } catch (SQLException failed) {
            return SqlErrors.wasRolledBack(failed);
        }
    }

    private static void giveBack(Connection connection) {
        try {
            connection.close();
        } catch (SQLException | RuntimeException broken) {
            Connector.discard(connection);
        }
    }

    private static void abort(@Nullable Connection stuck) {
        try {
            if (stuck != null) {
                PooledConnections.abort(stuck);
            }
        } catch (SQLException | RuntimeException ignored) {
            // It is broken already.
        }
    }
}
