package dev.muster.persistence.postgresql.connection;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLWarning;

/**
 * One thread's connection. Every call is one round trip and one transaction, and leaves no state in the server's
 * session, so a pooler may sit in between. SQL is written for the schema {@code muster}.
 */
public final class Session {
    private final Connection connection;
    private final Database database;
    private final WriteCounter counter;

    /** Receives the rows of a result, one at a time. */
    public interface RowHandler {
        void accept(ResultSet row) throws SQLException;
    }

    /** Converts a row to a value. */
    public interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    Session(Connection connection, Database database, WriteCounter counter) {
        this.connection = connection;
        this.database = database;
        this.counter = counter;
    }

    /** Runs a statement whose loss need not be detected. */
    public void query(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        execute(sql, null, arguments, handler);
    }

    /** Like {@link #query}, but returns the rows. */
    public <T> List<T> list(String sql, List<?> arguments, RowMapper<T> mapper) throws SQLException {
        List<T> values = new ArrayList<>();
        query(sql, arguments, row -> values.add(mapper.map(row)));
        return values;
    }

    /**
     * Calls a function that writes. Its first two parameters, which it passes to {@code count_write}, are bound here.
     */
    public void write(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        if (counter.needsNewRow()) {
            WriteCounter.Count previous = counter.lastAcknowledged();
            counter.abandonRow();
            execute(
                    "SELECT muster.start_writer(?, ?, ?, ?)",
                    counter.next(),
                    previous == null ? List.of(0L, 0L) : List.of(previous.writerId(), previous.writes()),
                    row -> {});
        }
        execute(sql, counter.next(), arguments, handler);
    }

    /** Prepends the two arguments of {@code check_writes} for all threads of this node. */
    public List<Object> withAcknowledgedWrites(Object... arguments) {
        List<WriteCounter.Count> counts = database.acknowledgedWrites();
        List<Object> all = new ArrayList<>();
        all.add(counts.stream().mapToLong(WriteCounter.Count::writerId).toArray());
        all.add(counts.stream().mapToLong(WriteCounter.Count::writes).toArray());
        all.addAll(Arrays.asList(arguments));
        return all;
    }

    public PostgresqlSchema.StoreRow storeRow() {
        return database.storeRow();
    }

    /** Returns whether the functions and tables of schema version 2 exist. */
    public boolean isSchemaUpgraded() {
        return database.isSchemaUpgraded();
    }

    Connection connection() {
        return connection;
    }

    private void execute(String sql, WriteCounter.@Nullable Count count, List<?> arguments, RowHandler handler)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(
                PostgresqlSchema.qualify(sql, database.settings().schema()))) {
            int index = 1;
            if (count != null) {
                statement.setLong(index++, count.writerId());
                statement.setLong(index++, count.writes());
            }
            for (Object argument : arguments) {
                statement.setObject(index++, argument);
            }
            boolean hasRows = statement.execute();
            requireReplicated(statement.getWarnings());
            if (count != null) {
                counter.onAcknowledged(count);
            }
            if (hasRows) {
                ResultSet rows = statement.getResultSet();
                while (rows.next()) {
                    handler.accept(rows);
                }
            }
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
                throw new SQLException("the wait for a synchronous standby was canceled", "08007", warning);
            }
        }
    }
}
