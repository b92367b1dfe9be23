package dev.muster.persistence.postgresql.connection;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Runs the statements of views, and repeats them after a lost connection or a locked row. Thread safe. */
public interface ViewConnections {
    /** Selects the connections that run a task. */
    enum Purpose {
        WRITE,
        QUERY,
        /** A short read, which a node without views also runs. */
        LISTING,
        /** A short write, which a node without views also runs. */
        CLEANUP
    }

    /** A connection on which each call is one round trip and one transaction on the primary. */
    interface Statements {
        void run(String sql, List<?> arguments, Session.RowHandler handler) throws SQLException;
    }

    /** Work that is safe to repeat, and whose result is not null. */
    interface Task<R> {
        R run(Statements statements) throws SQLException;
    }

    /** A task in one of a store's queues. */
    record QueuedTask<R>(Task<R> task) implements WorkerQueue.Task<R> {
        @Override
        public R run(Session session) throws SQLException {
            return task.run(session::queryNamed);
        }
    }

    /** Queues a task. It is not repeated for long after its deadline, a {@link System#nanoTime}. */
    <R> CompletableFuture<R> run(Purpose purpose, long deadlineNanos, Task<R> task);

    PostgresqlSettings settings();

    /** Returns a text that has the server cancel a statement after a time. */
    static String withTimeout(String sql, long millis) {
        return after("SET LOCAL statement_timeout = " + millis, sql);
    }

    /** Returns a text that runs two statements in one transaction. */
    static String after(String first, String second) {
        return first + ";" + Transaction.MARKER + second;
    }

    /** Returns the connections of a store. Views have their own queues, so that they cannot starve the entities. */
    static ViewConnections of(Database database) {
        return new ViewConnections() {
            @Override
            public <R> CompletableFuture<R> run(Purpose purpose, long deadlineNanos, Task<R> task) {
                WorkerQueue queue = switch (purpose) {
                    case WRITE -> database.viewWrites();
                    case QUERY -> database.viewQueries();
                    case LISTING -> database.reads();
                    case CLEANUP -> database.cleanup();
                };
                return queue.run(new QueuedTask<>(task));
            }

            @Override
            public PostgresqlSettings settings() {
                return database.settings();
            }
        };
    }
}
