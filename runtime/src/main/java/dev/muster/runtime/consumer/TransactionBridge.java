package dev.muster.runtime.consumer;

import java.sql.Connection;
import java.util.ServiceLoader;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets a framework's database clients join the transaction of an SQL consumer. The Spring starter provides one through
 * {@link ServiceLoader}, so that it also applies in the test kits. Implementations are thread safe.
 */
public interface TransactionBridge {
    /** The call of the application's writer or eraser for one event. */
    @FunctionalInterface
    interface WriterCall {
        void run() throws Exception;
    }

    /** Learns how a transaction has ended. It must not throw. */
    @FunctionalInterface
    interface Listener {
        /** A commit that has failed counts as not committed, although its outcome may be unknown. */
        void onEnd(boolean isCommitted);
    }

    /**
     * Runs the call on the current thread, with the connection as that of the data source.
     *
     * @param followsOtherEvents whether the transaction has uncommitted events. If this method then throws an
     *     {@link java.sql.SQLException} with an SQL state, those events and this one are repeated with a transaction each
     * @return a listener if the transaction must end after this event, and otherwise null
     */
    @Nullable
    Listener run(DataSource dataSource, Connection connection, boolean followsOtherEvents, WriterCall call)
            throws Exception;
}
