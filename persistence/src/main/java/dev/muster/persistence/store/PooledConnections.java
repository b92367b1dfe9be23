package dev.muster.persistence.store;

import java.sql.Connection;
import java.sql.SQLException;

/** Ends JDBC connections that may belong to an application's pool. */
public final class PooledConnections {
    private PooledConnections() {}

    /** Aborts a connection so that its pool does not lend it out again. The caller still has to close it. */
    public static void abort(Connection connection) throws SQLException {
        markDiscardedInTomcat(connection);
        connection.abort(Runnable::run);
    }

    /** By default, Tomcat's pool validates nothing, and would lend out the aborted connection forever. */
    private static void markDiscardedInTomcat(Connection connection) {
        try {
            Class<?> pooled = Class.forName("org.apache.tomcat.jdbc.pool.PooledConnection");
            pooled.getMethod("setDiscarded", boolean.class).invoke(connection.unwrap(pooled), true);
        } catch (ReflectiveOperationException | SQLException | RuntimeException ignored) {
            // The connection does not come from that pool.
        }
    }
}
