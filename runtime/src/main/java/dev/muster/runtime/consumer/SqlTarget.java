package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.store.PooledConnections;
import dev.muster.runtime.consumer.ConsumerTables.Row;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * A target that runs the user's SQL writer and advances the share's offset in the same transaction, so that each event
 * takes effect exactly once.
 *
 * <p>The transaction first locks the share's row and checks its offset, so only one of two competing nodes can write a
 * batch. It stores the new offset last, so a statement that commits implicitly cannot commit the offset of unwritten
 * events.
 *
 * <p>A writer might catch the exception of a statement that has aborted the transaction. PostgreSQL then silently turns
 * the commit into a rollback, while the other databases continue outside the lost transaction. To detect this, the
 * event's row in {@link HandledEvents} is read back after each call to the writer.
 */
final class SqlTarget<V> implements ConsumerTarget<V> {
    private static final Logger LOG = OneLineLogger.of(SqlTarget.class);
    /**
     * The connection methods that a writer must not call, because they would end the transaction before it contains the
     * offset.
     */
    private static final Set<String> FORBIDDEN_METHODS = Set.of("commit", "setAutoCommit", "close", "abort");

    private static final String POSTGRES_TRANSACTION_ABORTED = "25P02";
    private static final String TRANSACTION_LOST_MESSAGE =
            "the database has aborted the transaction, but the writer returned"
                    + " normally. Do not catch an SQLException without rolling back to a savepoint; to ignore duplicates, use"
                    + " ON CONFLICT or its equivalent";

    private final Sql<V> sql;
    private final Executor executor;
    private final ShareClaims claims;

    /** Thrown when one event of a batch fails and the transaction must be rolled back. */
    private static final class EventFailedException extends Exception {
        private static final long serialVersionUID = 1L;

        private final int index;

        EventFailedException(int index, Throwable cause) {
            super(null, cause);
            this.index = index;
        }
    }

    private static final class CommitFailedException extends SQLException {
        private static final long serialVersionUID = 1L;

        CommitFailedException(SQLException cause) {
            super(cause.getMessage(), cause);
        }
    }

    @FunctionalInterface
    private interface TransactionBody<T> {
        T run(ConsumerTables tables) throws Exception;
    }

    SqlTarget(Executor executor, Sql<V> sql) {
        this(executor, sql, ShareClaims.TAKEOVER_AGE);
    }

    SqlTarget(Executor executor, Sql<V> sql, Duration takeoverAge) {
        this.claims = new ShareClaims(takeoverAge);
        this.executor = executor;
        this.sql = sql;
    }

    @Override
    public CompletionStage<EventOffset> readStartOffset(ShareId shareId, EventOffset unused, BatchControl control) {
        return runInTransactionAsync(control, tables -> {
            tables.createTablesIfMissing();
            return new ShareOffsets(tables, tables.resolveConsumerKey(shareId.consumerKey()), shareId.index())
                    .readOrCreate();
        });
    }

    @Override
    public CompletionStage<?> replaceOffset(ShareId shareId, EventOffset from, EventOffset to, BatchControl control) {
        return runInTransactionAsync(control, tables -> {
            String consumer = tables.resolveConsumerKey(shareId.consumerKey());
            tables.claimShare(consumer, shareId.index());
            new ShareOffsets(tables, consumer, shareId.index()).compareAndSetOffset(from, to);
            return to;
        });
    }

    @Override
    public CompletionStage<?> storeAsHandled(EventBatch<?> batch) {
        return runInTransactionAsync(batch.control(), tables -> {
            String consumer = tables.resolveConsumerKey(batch.shareId().consumerKey());
            ShareOffsets offsets =
                    new ShareOffsets(tables, consumer, batch.shareId().index());
            offsets.lockAndVerifyOffset(batch.startOffset());
            HandledEvents handledEvents = new HandledEvents(tables, consumer);
            for (EntityEvent<?> event : batch.events()) {
                handledEvents.markHandled(event.persistenceId(), event.sequenceNr());
            }
            offsets.compareAndSetOffset(
                    batch.startOffset(), batch.offsetAfter(batch.events().size()));
            return consumer;
        });
    }

    @Override
    public CompletionStage<?> endRun(String consumer) {
        return runInTransactionAsync(new BatchControl(() -> false), tables -> {
            tables.createTablesIfMissing();
            tables.deleteConsumerRows(tables.resolveConsumerKey(consumer));
            return consumer;
        });
    }

    @Override
    public CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch) {
        return CompletableFuture.supplyAsync(() -> writeBatch(batch), executor);
    }

    /**
     * Writes the batch in one transaction. If an event fails, a second transaction writes the events that precede it.
     */
    private BatchOutcome writeBatch(EventBatch<V> batch) {
        if (batch.control().shouldStop()) {
            return batch.toOutcome(0, null);
        }
        batch.control().beginEvent(batch.events().get(0));
        try {
            return batch.toOutcome(
                    runInTransaction(batch.control(), tables -> writeEventsAndOffset(batch, tables)), null);
        } catch (EventFailedException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            if (failed.index == 0) {
                return batch.toOutcome(0, cause);
            }
            BatchOutcome prefixOutcome = writeBatch(batch.takeFirst(failed.index));
            return prefixOutcome.handledCount() == failed.index ? batch.toOutcome(failed.index, cause) : prefixOutcome;
        } catch (CommitFailedException failed) {
            // Any of the events may have violated a deferred constraint. Halve the batch repeatedly to find out which
            // one.
            int size = batch.events().size();
            return size == 1 ? batch.toOutcome(0, failed.getCause()) : writeBatch(batch.takeFirst(size / 2));
        } catch (Throwable failed) {
            return batch.toOutcome(0, failed);
        }
    }

    /**
     * Writes the events and the new offset in the current transaction. Returns the number of events written, which is
     * less than the batch size if the batch was stopped.
     */
    private int writeEventsAndOffset(EventBatch<V> batch, ConsumerTables tables) throws Exception {
        BatchControl control = batch.control();
        String consumer = control.callInterruptibly(
                () -> tables.resolveConsumerKey(batch.shareId().consumerKey()));
        ShareOffsets offsets =
                new ShareOffsets(tables, consumer, batch.shareId().index());
        HandledEvents handledEvents = new HandledEvents(tables, consumer);
        Connection guarded = forbidTransactionControl(tables.connection());

        control.runInterruptibly(() -> offsets.lockAndVerifyOffset(batch.startOffset()));
        int count = 0;
        for (; count < batch.events().size() && control.tryAdvanceTo(count); count++) {
            try {
                writeEvent(batch.events().get(count), handledEvents, guarded, control);
            } catch (Throwable failed) {
                throw new EventFailedException(count, failed);
            }
        }
        EventOffset newOffset = batch.offsetAfter(count);
        control.runInterruptibly(() -> offsets.compareAndSetOffset(batch.startOffset(), newOffset));
        return count;
    }

    private void writeEvent(EntityEvent<V> event, HandledEvents handledEvents, Connection guarded, BatchControl control)
            throws Exception {
        control.beginEvent(event);
        Optional<Row> row = control.callInterruptibly(
                () -> Optional.ofNullable(handledEvents.markHandled(event.persistenceId(), event.sequenceNr())));
        if (row.isPresent()) {
            control.runInterruptibly(() -> sql.writer().write(event, guarded));
            control.runInterruptibly(() -> requireTransactionIntact(handledEvents, row.get()));
        }
    }

    private static void requireTransactionIntact(HandledEvents handledEvents, Row row) throws SQLException {
        boolean isIntact;
        try {
            isIntact = handledEvents.isRowStored(row);
        } catch (SQLException failed) {
            if (!POSTGRES_TRANSACTION_ABORTED.equals(failed.getSQLState())) {
                throw failed;
            }
            throw new SQLException(TRANSACTION_LOST_MESSAGE, failed.getSQLState(), failed);
        }
        if (!isIntact) {
            throw new SQLException(TRANSACTION_LOST_MESSAGE);
        }
    }

    private <T> CompletionStage<T> runInTransactionAsync(BatchControl control, TransactionBody<T> body) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return runInTransaction(control, tables -> control.callInterruptibly(() -> body.run(tables)));
                    } catch (Exception failed) {
                        throw new IllegalStateException(
                                "failed to access the consumer's database: " + failed.getMessage(), failed);
                    }
                },
                executor);
    }

    private <T> T runInTransaction(BatchControl control, TransactionBody<T> body) throws Exception {
        while (true) {
            long startNanos = System.nanoTime();
            try {
                return attemptTransaction(control, body);
            } catch (Exception failed) {
                if (control.shouldStop()
                        || !claims.hasYielded(failed, Duration.ofNanos(System.nanoTime() - startNanos))) {
                    throw failed;
                }
                control.runInterruptibly(ShareClaims::pauseAfterYield);
            }
        }
    }

    private <T> T attemptTransaction(BatchControl control, TransactionBody<T> body) throws Exception {
        try (Connection connection =
                control.callInterruptibly(() -> sql.dataSource().getConnection())) {
            // An interrupt does not end a socket read, so a timeout also aborts the connection.
            AtomicBoolean isInUse = new AtomicBoolean(true);
            control.setTimeoutHook(() -> executor.execute(() -> abortIfInUse(connection, isInUse)));
            try {
                return runAndCommit(connection, control, body);
            } finally {
                control.setTimeoutHook(null);
                isInUse.set(false);
            }
        }
    }

    private <T> T runAndCommit(Connection connection, BatchControl control, TransactionBody<T> body) throws Exception {
        boolean wasAutoCommit = control.callInterruptibly(connection::getAutoCommit);
        control.runInterruptibly(() -> connection.setAutoCommit(false));
        T result;
        try {
            result = body.run(new ConsumerTables(connection, claims, control.timeLimit()));
            control.runInterruptibly(() -> commit(connection));
        } catch (Throwable failed) {
            rollBack(connection, wasAutoCommit, failed);
            throw failed;
        }
        connection.setAutoCommit(wasAutoCommit);
        return result;
    }

    private static void abortIfInUse(Connection connection, AtomicBoolean isInUse) {
        try {
            if (isInUse.get()) {
                PooledConnections.abort(connection);
            }
        } catch (SQLException | RuntimeException unsupported) {
            LOG.warn("Failed to abort the connection of a consumer that has timed out", unsupported);
        }
    }

    private static void commit(Connection connection) throws CommitFailedException {
        try {
            connection.commit();
        } catch (SQLException failed) {
            throw new CommitFailedException(failed);
        }
    }

    /**
     * Rolls back and restores auto-commit. Enabling auto-commit commits an open transaction, so the connection is aborted
     * instead if the rollback fails. A pool would otherwise hand out the transaction.
     */
    private static void rollBack(Connection connection, boolean wasAutoCommit, Throwable originalFailure) {
        try {
            connection.rollback();
            connection.setAutoCommit(wasAutoCommit);
        } catch (SQLException broken) {
            originalFailure.addSuppressed(broken);
            try {
                PooledConnections.abort(connection);
            } catch (SQLException | RuntimeException unsupported) {
                originalFailure.addSuppressed(unsupported);
            }
        }
    }

    private static Connection forbidTransactionControl(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                SqlTarget.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    boolean isFullRollback = method.getName().equals("rollback") && arguments == null;
                    if (isFullRollback || FORBIDDEN_METHODS.contains(method.getName())) {
                        throw new IllegalStateException("a consumer must not call " + method.getName()
                                + "() on its connection: Muster commits the transaction together with "
                                + "the offset of the events");
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause() == null ? thrown : thrown.getCause();
                    }
                });
    }
}
