package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.ThrowableText;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.store.PooledConnections;
import dev.muster.runtime.consumer.ConsumerTables.Row;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
 *
 * <p>Sharing a transaction must not fail an event, so an error of the database is reported only if its event was alone. Otherwise
 * the batch is repeated with a commit after each event. Shares that update the same rows deadlock in every batch, and
 * PostgreSQL needs a second to notice, so after a conflict all shares on this node commit each event for a while.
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

    /** The class of the SQL states for deadlocks and serialization failures. */
    private static final String TRANSACTION_ROLLBACK = "40";

    /** The SQL state with which a {@link TransactionBridge} asks for a transaction for each event. */
    private static final String ACTIVE_SQL_TRANSACTION = "25001";

    private static final Duration SINGLE_EVENT_PERIOD = Duration.ofMinutes(1);
    /** A single event can lose a conflict with the batch of another node. */
    private static final int MAX_CONFLICT_RETRIES = 10;

    private static final int MAX_CAUSE_DEPTH = 20;
    private static final TransactionBridge BRIDGE = ServiceLoader.load(
                    TransactionBridge.class, SqlTarget.class.getClassLoader())
            .findFirst()
            .orElse((dataSource, connection, followsOtherEvents, call) -> {
                call.run();
                return null;
            });

    private final Sql<V> sql;
    private final Executor executor;
    private final ShareClaims claims;
    private volatile long batchingResumesNanos = System.nanoTime();
    private volatile boolean startsOtherTransactions;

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
        return CompletableFuture.supplyAsync(() -> new BatchWriter(batch).write(), executor);
    }

    /** Writes one batch, in as few transactions as its events allow, and on one connection unless one of them fails. */
    private final class BatchWriter {
        private final EventBatch<V> batch;
        private final BatchControl control;
        /** The index at which to stop, which is that of an event whose writer has failed. */
        private int end;

        private int committedCount;
        /** How many events have been started, counting from the start of the batch. */
        private int startedCount;

        private boolean isWritingEvent;
        private boolean isOneByOne;
        private int conflictCount;
        private TransactionBridge.@Nullable Listener listener;

        BatchWriter(EventBatch<V> batch) {
            this.batch = batch;
            this.control = batch.control();
            this.end = batch.events().size();
        }

        BatchOutcome write() {
            Throwable failureAtEnd = null;
            while (committedCount < end && !control.shouldStop()) {
                try {
                    control.beginEvent(batch.events().get(committedCount));
                    startedCount = committedCount;
                    runInTransaction(control, this::writeRemainingEvents);
                    return batch.toOutcome(committedCount, committedCount == end ? failureAtEnd : null);
                } catch (Throwable failed) {
                    boolean wasAlone = startedCount - committedCount <= 1;
                    if (hasSqlState(failed, TRANSACTION_ROLLBACK) && ++conflictCount <= MAX_CONFLICT_RETRIES) {
                        commitEachEventForAWhile();
                    } else if (wasAlone || (failed instanceof TimeoutException && !isWritingEvent)) {
                        return batch.toOutcome(committedCount, failed);
                    } else if (isWritingEvent && !hasSqlState(failed, "")) {
                        failureAtEnd = failed;
                        end = startedCount - 1;
                    } else {
                        LOG.debug("Repeating a batch of the consumer [{}] event by event", batch.shareId(), failed);
                        isOneByOne = true;
                        if (hasSqlState(failed, ACTIVE_SQL_TRANSACTION)) {
                            startsOtherTransactions = true;
                        }
                    }
                }
            }
            return batch.toOutcome(committedCount, null);
        }

        private void commitEachEventForAWhile() {
            if (isBatching()) {
                LOG.info(
                        "The transactions of the consumer [{}] conflict, so it commits each event for {} s",
                        batch.shareId().consumerKey(),
                        SINGLE_EVENT_PERIOD.toSeconds());
            }
            batchingResumesNanos = System.nanoTime() + SINGLE_EVENT_PERIOD.toNanos();
        }

        private boolean writeRemainingEvents(ConsumerTables tables) throws Exception {
            startedCount = committedCount;
            isWritingEvent = false;
            String consumer = control.callInterruptibly(
                    () -> tables.resolveConsumerKey(batch.shareId().consumerKey()));
            do {
                try {
                    writeAndCommit(tables, consumer);
                } finally {
                    notifyListener();
                }
            } while (committedCount < end && control.tryAdvanceTo(committedCount));
            return true;
        }

        private void writeAndCommit(ConsumerTables tables, String consumer) throws Exception {
            ShareOffsets offsets =
                    new ShareOffsets(tables, consumer, batch.shareId().index());
            HandledEvents handledEvents = new HandledEvents(tables, consumer);
            Connection guarded = forbidTransactionControl(tables.connection());
            EventOffset startOffset = batch.offsetAfter(committedCount);

            control.beginEvent(batch.events().get(committedCount));
            control.runInterruptibly(() -> offsets.lockAndVerifyOffset(startOffset));
            while (startedCount < end && hasRoomForEvent() && control.tryAdvanceTo(startedCount)) {
                isWritingEvent = true;
                writeEvent(batch.events().get(startedCount++), handledEvents, guarded);
                isWritingEvent = false;
            }
            control.runInterruptibly(() -> {
                offsets.compareAndSetOffset(startOffset, batch.offsetAfter(startedCount));
                tables.connection().commit();
            });
            committedCount = startedCount;
            conflictCount = 0;
        }

        private boolean hasRoomForEvent() {
            return startedCount == committedCount || (!isOneByOne && listener == null && isBatching());
        }

        private void writeEvent(EntityEvent<V> event, HandledEvents handledEvents, Connection guarded)
                throws Exception {
            control.beginEvent(event);
            Optional<Row> row = control.callInterruptibly(
                    () -> Optional.ofNullable(handledEvents.markHandled(event.persistenceId(), event.sequenceNr())));
            if (row.isPresent()) {
                control.runInterruptibly(() -> listener = BRIDGE.run(
                        sql.dataSource(),
                        guarded,
                        startedCount - committedCount > 1,
                        () -> sql.writer().write(event, guarded)));
                control.runInterruptibly(() -> requireTransactionIntact(handledEvents, row.get()));
            }
        }

        private void notifyListener() throws Exception {
            TransactionBridge.Listener waiting = listener;
            listener = null;
            if (waiting != null) {
                control.runInterruptibly(() -> waiting.onEnd(committedCount == startedCount));
            }
        }
    }

    private boolean isBatching() {
        return !startsOtherTransactions && System.nanoTime() - batchingResumesNanos >= 0;
    }

    /** Spring and other libraries wrap the driver's exception. */
    private static boolean hasSqlState(Throwable failure, String prefix) {
        return Stream.iterate(failure, Objects::nonNull, ThrowableText::causeOf)
                .limit(MAX_CAUSE_DEPTH)
                .anyMatch(cause ->
                        cause instanceof SQLException failed && ConsumerTables.hasSqlStateClass(failed, prefix));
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
            control.runInterruptibly(connection::commit);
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
