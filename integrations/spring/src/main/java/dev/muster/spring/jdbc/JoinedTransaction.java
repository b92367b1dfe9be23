package dev.muster.spring.jdbc;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.consumer.TransactionBridge.Listener;
import dev.muster.runtime.consumer.TransactionBridge.WriterCall;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Presents a consumer's transaction to Spring as the thread's current one while one event is written. JDBC clients and the
 * JDBC transaction manager then join it.
 *
 * <p>A method with {@code REQUIRES_NEW} uses another connection. It would not see the
 * batch's earlier events, and could wait for their locks forever, so such an event gets a transaction to itself.
 */
final class JoinedTransaction implements TransactionSynchronization {
    private static final Logger LOG = OneLineLogger.of(JoinedTransaction.class);
    private static final String ACTIVE_SQL_TRANSACTION = "25001";
    private static final String REFUSAL =
            "this event starts another transaction, so it is repeated after the earlier events are committed";

    private static final List<Class<?>> PLAIN_WRAPPERS = List.of(
            DelegatingDataSource.class, LazyConnectionDataSourceProxy.class, TransactionAwareDataSourceProxy.class);

    private final DataSource dataSource;
    private final ConnectionHolder holder;
    private final boolean followsOtherEvents;
    private boolean wasSuspended;

    JoinedTransaction(DataSource dataSource, Connection connection, boolean followsOtherEvents) {
        this.dataSource = dataSource;
        this.holder = new ConnectionHolder(connection, /* transactionActive= */ true);
        this.followsOtherEvents = followsOtherEvents;
        holder.setSynchronizedWithTransaction(true);
    }

    /** A routing data source, or a wrapper of the application, may choose another database for the writer than it has for the consumer. */
    static boolean canJoin(DataSource dataSource) {
        if (dataSource instanceof DelegatingDataSource wrapper) {
            DataSource target = wrapper.getTargetDataSource();
            return PLAIN_WRAPPERS.contains(wrapper.getClass()) && target != null && canJoin(target);
        }
        return !(dataSource instanceof AbstractRoutingDataSource);
    }

    /** Runs the writer once. See {@link dev.muster.runtime.consumer.TransactionBridge#run}. */
    @Nullable
    Listener run(WriterCall call) throws Exception {
        if (TransactionSynchronizationManager.isSynchronizationActive()) { // A kit runs in the transaction of a test.
            call.run();
            return null;
        }
        TransactionSynchronizationManager.bindResource(dataSource, holder);
        TransactionSynchronizationManager.initSynchronization();
        TransactionSynchronizationManager.setActualTransactionActive(true);
        TransactionSynchronizationManager.registerSynchronization(this);
        try {
            call.run();
            TransactionSynchronizationUtils.triggerBeforeCommit(false);
            if (isSuspensionRefused()) { // The writer has caught the refusal.
                throw new IllegalTransactionStateException(REFUSAL);
            }
            if (holder.isRollbackOnly()) {
                throw new UnexpectedRollbackException("a @Transactional method has rolled back the consumer's"
                        + " transaction, but the writer returned normally; to continue after its failure, give it the"
                        + " propagation NESTED");
            }
        } catch (Throwable failed) {
            notifyOfEnd(unbind(), false);
            if (isSuspensionRefused()) {
                throw new SQLException(REFUSAL, ACTIVE_SQL_TRANSACTION, failed);
            }
            throw failed;
        }
        List<TransactionSynchronization> callbacks = unbind();
        if (wasSuspended || callbacks.stream().anyMatch(this::awaitsCommit)) {
            return isCommitted -> notifyOfEnd(callbacks, isCommitted);
        }
        notifyOfEnd(callbacks, true);
        return null;
    }

    /** The callbacks of {@link DataSourceUtils} only release the connections of other data sources. */
    @SuppressWarnings("ReferenceEquality") // It looks for this instance.
    private boolean awaitsCommit(TransactionSynchronization callback) {
        return callback != this && callback.getClass().getEnclosingClass() != DataSourceUtils.class;
    }

    private List<TransactionSynchronization> unbind() {
        try {
            TransactionSynchronizationUtils.triggerBeforeCompletion();
            return TransactionSynchronizationManager.getSynchronizations();
        } finally {
            TransactionSynchronizationManager.unbindResourceIfPossible(dataSource);
            TransactionSynchronizationManager.clear();
        }
    }

    private static void notifyOfEnd(List<TransactionSynchronization> callbacks, boolean isCommitted) {
        try {
            if (isCommitted) {
                TransactionSynchronizationUtils.invokeAfterCommit(callbacks);
            }
        } catch (Throwable failed) {
            LOG.warn("A callback failed after the commit of a consumer's transaction, and is not repeated", failed);
        }
        TransactionSynchronizationUtils.invokeAfterCompletion(
                callbacks, isCommitted ? STATUS_COMMITTED : STATUS_ROLLED_BACK);
    }

    private boolean isSuspensionRefused() {
        return wasSuspended && followsOtherEvents;
    }

    /** Comes first, so that a refusal leaves no other resource suspended. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void suspend() {
        wasSuspended = true;
        if (isSuspensionRefused()) {
            throw new IllegalTransactionStateException(REFUSAL);
        }
    }
}
