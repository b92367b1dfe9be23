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
            super(cause);
            this.index = index;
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
    public CompletionStage<Outcome> handle(Batch<V> batch) {
        return CompletableFuture.supplyAsync(() -> write(batch), executor);
    }

    /** All in one transaction; if an event fails, those before it. */
    private Outcome write(Batch<V> batch) {
        EventOffset to = batch.events().get(batch.events().size() - 1).offset();
        try {
            transaction((connection, marks) -> {
                if (!marks.move(batch.part(), batch.from().text(), to.text())) {
                    throw new SQLException("another node has written the events after ["
                            + batch.from().text() + "]");
                }
                write(batch, connection, marks);
                return to;
            });
            return new Outcome(to, null);
        } catch (Refused refused) {
            Throwable cause = refused.getCause() == null ? refused : refused.getCause();
            if (refused.index == 0) {
                return new Outcome(null, cause);
            }
            Outcome before = write(batch.first(refused.index));
            return before.failure() == null ? new Outcome(before.reached(), cause) : before;
        } catch (SQLException | RuntimeException failed) {
            return new Outcome(null, failed);
        }
    }

    private void write(Batch<V> batch, Connection connection, Marks marks) throws SQLException, Refused {
        Connection guarded = guarded(connection);
        int index = 0;
        for (EntityEvent<V> event : batch.events()) {
            batch.begins().accept(event);
            if (marks.count(batch.part().consumer(), event.persistenceId(), event.sequenceNr())) {
                try {
                    sql.writer().write(event, guarded);
                } catch (Exception | AssertionError failed) {
                    throw new Refused(index, failed);
                }
            }
            index++;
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
            try {
                T result = work.run(connection, new Marks(connection));
                connection.commit();
                return result;
            } catch (Throwable failed) {
                rollBack(connection, failed);
                throw failed;
            } finally {
                connection.setAutoCommit(true);
            }
        }
    }

    private static void rollBack(Connection connection, Throwable because) {
        try {
            connection.rollback();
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
