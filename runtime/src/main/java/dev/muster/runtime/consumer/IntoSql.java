package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Writes what events mean together with how far a share has come. The offset in the database is the one that counts: a transaction begins with moving it
 * on from where the events were read, which fails if another node has done so.
 */
final class IntoSql<V> implements Target<V> {
    /** What would end the transaction before the offset is in it. */
    private static final Set<String> NOT_FOR_USERS = Set.of("commit", "setAutoCommit", "close", "abort");

    private final Sql<V> sql;
    private final Executor executor;

    /** The writer has failed; the transaction is void. */
    private static final class Refused extends Exception {
        private static final long serialVersionUID = 1L;

        private final int index;

        Refused(int index, Throwable cause) {
            super(null, cause);
            this.index = index;
        }
    }

    private static final class CommitFailed extends SQLException {
        private static final long serialVersionUID = 1L;

        CommitFailed(SQLException cause) {
            super(cause.getMessage(), cause);
        }
    }

    @FunctionalInterface
    private interface Work<T> {
        T run(Connection connection, Marks marks) throws SQLException, Refused;
    }

    IntoSql(Executor executor, Sql<V> sql) {
        this.executor = executor;
        this.sql = sql;
    }

    @Override
    public CompletionStage<EventOffset> open(Part part, EventOffset unused) {
        return CompletableFuture.supplyAsync(() -> open(part), executor);
    }

    private EventOffset open(Part part) {
        return used((connection, marks) -> {
            marks.require();
            String offset = marks.offset(part);
            connection.commit(); // SQLite refuses who has read and then wants to write while others do
            if (offset == null) {
                marks.begin(part, EventOffset.START.text());
            }
            return offset == null ? EventOffset.START : new EventOffset(offset);
        });
    }

    @Override
    public CompletionStage<?> start(Part part, EventOffset first) {
        return CompletableFuture.supplyAsync(
                () -> used((connection, marks) -> {
                    move(marks, part, EventOffset.START, first);
                    return first;
                }),
                executor);
    }

    @Override
    public CompletionStage<Outcome> handle(Batch<V> batch) {
        return CompletableFuture.supplyAsync(() -> write(batch), executor);
    }

    /** Writes the batch in one transaction. If an event fails, writes the events before it in a second one. */
    private Outcome write(Batch<V> batch) {
        if (batch.control().mustStop()) {
            return batch.outcome(0, null);
        }
        try {
            return batch.outcome(transaction((connection, marks) -> write(batch, connection, marks)), null);
        } catch (Refused refused) {
            Throwable cause = refused.getCause() == null ? refused : refused.getCause();
            if (refused.index == 0) {
                return batch.outcome(0, cause);
            }
            Outcome before = write(batch.first(refused.index));
            return before.handled() == refused.index ? batch.outcome(refused.index, cause) : before;
        } catch (CommitFailed failed) {
            // Any event may have violated a deferred constraint. Halving the batch finds out which one.
            int size = batch.events().size();
            return size == 1 ? batch.outcome(0, failed.getCause()) : write(batch.first(size / 2));
        } catch (Throwable failed) {
            return batch.outcome(0, failed);
        }
    }

    /** Returns how many events were written, which is fewer than all if the batch had to stop. */
    private int write(Batch<V> batch, Connection connection, Marks marks) throws SQLException, Refused {
        int size = batch.events().size();
        move(marks, batch.part(), batch.from(), batch.offsetAfter(size));
        Connection guarded = guarded(connection);
        for (int index = 0; index < size; index++) {
            if (batch.control().mustStop()) {
                move(marks, batch.part(), batch.offsetAfter(size), batch.offsetAfter(index));
                return index;
            }
            EntityEvent<V> event = batch.events().get(index);
            batch.control().begin(event);
            try {
                if (marks.count(batch.part().consumer(), event.persistenceId(), event.sequenceNr())) {
                    batch.control().call(() -> {
                        sql.writer().write(event, guarded);
                        return event;
                    });
                }
            } catch (Throwable failed) {
                throw new Refused(index, failed);
            }
        }
        return size;
    }

    private static void move(Marks marks, Part part, EventOffset from, EventOffset to) throws SQLException {
        if (!marks.move(part, from.text(), to.text())) {
            throw new SQLException("another node has written the events after [" + from.text() + "]");
        }
    }

    @Override
    public CompletionStage<?> forget(String consumer) {
        return CompletableFuture.supplyAsync(
                () -> used((connection, marks) -> {
                    marks.require();
                    marks.requireOwn(consumer);
                    marks.forget(consumer);
                    return consumer;
                }),
                executor);
    }

    private <T> T used(Work<T> work) {
        try {
            return transaction(work);
        } catch (SQLException | Refused failed) {
            throw new IllegalStateException(
                    "the database of the consumer cannot be used: " + failed.getMessage(), failed);
        }
    }

    private <T> T transaction(Work<T> work) throws SQLException, Refused {
        try (Connection connection = sql.database().getConnection()) {
            connection.setAutoCommit(false);
            T result;
            try {
                result = work.run(connection, new Marks(connection));
                commit(connection);
            } catch (Throwable failed) {
                rollBack(connection, failed);
                throw failed;
            }
            connection.setAutoCommit(true);
            return result;
        }
    }

    private static void commit(Connection connection) throws CommitFailed {
        try {
            connection.commit();
        } catch (SQLException failed) {
            throw new CommitFailed(failed);
        }
    }

    /** Enabling auto-commit commits an open transaction, so it must not follow a rollback that has failed. */
    private static void rollBack(Connection connection, Throwable because) {
        try {
            connection.rollback();
            connection.setAutoCommit(true);
        } catch (SQLException broken) {
            because.addSuppressed(broken);
        }
    }

    private static Connection guarded(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                IntoSql.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    boolean endsAll = method.getName().equals("rollback") && arguments == null;
                    if (endsAll || NOT_FOR_USERS.contains(method.getName())) {
                        throw new IllegalStateException(
                                "a consumer must not call " + method.getName()
                                        + "() on its connection: the transaction ends by itself, with the offset of the events");
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause() == null ? thrown : thrown.getCause();
                    }
                });
    }
}
