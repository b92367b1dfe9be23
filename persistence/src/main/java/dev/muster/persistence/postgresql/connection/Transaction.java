package dev.muster.persistence.postgresql.connection;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;
import org.postgresql.jdbc.PgConnection;
import org.postgresql.util.PSQLWarning;

/**
 * Runs a statement in a transaction of its own, in one round trip.
 *
 * <p>Nothing that was true of a connection need be true of its next transaction: a pooler may have replaced the server,
 * and a reload may have changed the settings. Each transaction therefore chooses its isolation level, and starts with a
 * guard that rejects a standby, limits waits for locks and makes the commit durable. All of that ends with the
 * transaction, and none of it depends on the schema's version.
 *
 * <p>Parsing and planning the guard and the call takes about a third of the server's time for a single write, so writes
 * use named statements where the connection allows it. The guard still runs in every transaction.
 */
final class Transaction {
    /** Starts the text of every statement, so that {@link Housekeeping} recognizes the store's backends. */
    static final String MARKER = "/* Muster store muster */";

    private static final String OUTCOME_UNKNOWN = "08007";

    /** Plain SQL cannot raise an error, but asking a standby for a transaction id does. */
    private static final String GUARD =
            "SELECT %s, CASE WHEN pg_is_in_recovery() THEN pg_current_xact_id() END, set_config('lock_timeout', '100ms', true)";

    /** Keeps the levels {@code remote_write} and {@code remote_apply}, which wait for the standbys too. */
    private static final String DURABILITY =
            "current_setting('fsync') = 'on', set_config('synchronous_commit', CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN 'on' ELSE current_setting('synchronous_commit') END, true)";

    private final Connection connection;
    private final String schema;
    private final String marker;
    private final String opening;
    private final boolean namesWrites;

    private interface StatementFactory<S> {
        S create() throws SQLException;
    }

    Transaction(Connection connection, PostgresqlSettings settings, boolean namesWrites) {
        this.namesWrites = namesWrites;
        this.connection = connection;
        this.schema = settings.schema();
        this.marker = PostgresqlSchema.qualify(MARKER, schema);
        this.opening = marker + "BEGIN ISOLATION LEVEL READ COMMITTED;" + marker
                + GUARD.formatted(settings.requiresDurableCommits() ? DURABILITY : "true") + ";" + marker;
    }

    /**
     * Prepares a text with several statements. With {@code prepareThreshold=-1}, the driver would have the server describe
     * the text before running it, which does not work for a whole transaction. A statement copies that option from its
     * connection, so it is switched off while the statement is created.
     */
    static PreparedStatement prepareScript(Connection connection, String sql) throws SQLException {
        return createForScript(connection, () -> connection.prepareStatement(sql));
    }

    /** Is like {@link #prepareScript}, for a text without parameters. */
    static Statement createScriptStatement(Connection connection) throws SQLException {
        return createForScript(connection, connection::createStatement);
    }

    private static <S> S createForScript(Connection connection, StatementFactory<S> factory) throws SQLException {
        PgConnection driver =
                connection.isWrapperFor(PgConnection.class) ? connection.unwrap(PgConnection.class) : null;
        if (driver == null || driver.getPrepareThreshold() >= 0) {
            return factory.create();
        }
        int threshold = driver.getPrepareThreshold();
        boolean forcesBinary = driver.getForceBinary();
        driver.setPrepareThreshold(1);
        driver.setForceBinary(false);
        try {
            return factory.create();
        } finally {
            driver.setPrepareThreshold(threshold);
            driver.setForceBinary(forcesBinary);
        }
    }

    void commit(String sql, List<?> arguments, Session.RowHandler handler) throws SQLException {
        run(sql, "COMMIT", false, arguments, () -> {}, handler);
    }

    /** Commits a call of a function that writes. Calls {@code onCommitted} before the handler, which may fail. */
    void commitWrite(String sql, List<?> arguments, Runnable onCommitted, Session.RowHandler handler)
            throws SQLException {
        run(sql, "COMMIT", namesWrites, arguments, onCommitted, handler);
    }

    /** Runs a statement only to find out whether it fails. */
    void rehearse(String sql, List<?> arguments) throws SQLException {
        run(sql, "ROLLBACK", false, arguments, () -> {}, row -> {});
    }

    private void run(
            String sql, String ending, boolean isNamed, List<?> arguments, Runnable onEnded, Session.RowHandler handler)
            throws SQLException {
        try (PreparedStatement statement =
                prepareScript(connection, opening + PostgresqlSchema.qualify(sql, schema) + "\n;" + marker + ending)) {
            if (isNamed) {
                statement.unwrap(PGStatement.class).setPrepareThreshold(1);
            }
            int index = 1;
            for (Object argument : arguments) {
                statement.setObject(index++, argument);
            }
            try {
                statement.execute();
            } catch (SQLException failed) {
                rollBack(failed);
                throw failed;
            }
            requireReplicated(statement.getWarnings());
            statement.getMoreResults();
            requireFlushed(statement.getResultSet());
            onEnded.run();
            for (boolean hasRows; (hasRows = statement.getMoreResults()) || statement.getUpdateCount() >= 0; ) {
                for (ResultSet rows = statement.getResultSet(); hasRows && rows.next(); ) {
                    handler.accept(rows);
                }
            }
        }
    }

    /** The server has released the locks already, but skips the final statement of a transaction that has failed. */
    private void rollBack(SQLException failure) {
        if (SqlErrors.wasRolledBack(failure)) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(marker + "ROLLBACK");
            } catch (SQLException broken) {
                failure.setNextException(new SQLException("the rollback failed", OUTCOME_UNKNOWN, broken));
            }
        }
    }

    private static void requireFlushed(ResultSet guard) throws SQLException {
        if (!guard.next() || !guard.getBoolean(1)) {
            throw new SQLException(SqlErrors.describeUndurable("fsync"), OUTCOME_UNKNOWN);
        }
    }

    /**
     * If the wait for a synchronous standby is canceled, the server reports success with only a warning, although a
     * failover could still lose the commit.
     */
    private static void requireReplicated(@Nullable SQLWarning first) throws SQLException {
        for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
            if (warning instanceof PSQLWarning fromServer
                    && "SyncRepWaitForLSN"
                            .equals(fromServer.getServerErrorMessage().getRoutine())) {
                throw new SQLException("the wait for a synchronous standby was canceled", OUTCOME_UNKNOWN, warning);
            }
        }
    }
}
