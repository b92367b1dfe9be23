package dev.muster.persistence.postgresql.connection;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A connection, which one thread uses at a time. Every call is one round trip and one {@link Transaction} on the primary. A pooler may
 * sit in between, so only a direct connection leaves state in the server's session: the named statements of its writes and views.
 * SQL is written for the schema {@code muster}.
 */
public final class Session {
    /** Makes a named statement follow an index, even if the server keeps a plan that it made for a small table. */
    private static final String BY_INDEX = "SET LOCAL enable_seqscan = off;" + Transaction.MARKER;

    /** Moves a {@link WriteCounter} to a new row, and removes an obsolete one. */
    public static final String START_WRITER = BY_INDEX + """
            WITH started AS (SELECT muster.start_writer(?, ?, ?, ?)), removed AS (
                DELETE FROM muster.writer WHERE id = (SELECT id FROM muster.writer WHERE id = ? FOR UPDATE SKIP LOCKED))
            SELECT * FROM started""";

    private final Connection connection;
    private final Database database;
    private final WriteCounter counter;
    private final Transaction transaction;

    /** Receives the rows of a result, one at a time. */
    public interface RowHandler {
        void accept(ResultSet row) throws SQLException;
    }

    /** Converts a row to a value. */
    public interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    Session(Connection connection, Database database, boolean namesWrites) {
        this(connection, database, new WriteCounter(), new Transaction(connection, database.settings(), namesWrites));
    }

    private Session(Connection connection, Database database, WriteCounter counter, Transaction transaction) {
        this.connection = connection;
        this.database = database;
        this.counter = counter;
        this.transaction = transaction;
    }

    /** Returns a session on the same connection for the thread that owns a counter. */
    Session countedBy(WriteCounter threadCounter) {
        return new Session(connection, database, threadCounter, transaction);
    }

    /** Runs a statement whose loss need not be detected. */
    public void query(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        transaction.commit(sql, arguments, handler);
    }

    /** Like {@link #query}, for a frequent call of a function. Uses a named statement if the connection allows it. */
    void queryNamed(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        transaction.commitWrite(sql, arguments, () -> {}, handler);
    }

    /** Like {@link #queryNamed}, for a query that must follow an index even if it was planned for a small table. */
    public void queryByIndex(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        queryNamed(BY_INDEX + sql, arguments, handler);
    }

    /** Like {@link #query}, but returns the rows. */
    public <T> List<T> list(String sql, List<?> arguments, RowMapper<T> mapper) throws SQLException {
        List<T> values = new ArrayList<>();
        query(sql, arguments, row -> values.add(mapper.map(row)));
        return values;
    }

    /**
     * Like {@link #list}, for a query that reads a growing table directly. If the driver uses named statements, the
     * server could otherwise keep a plan that it made while the table was small.
     */
    public <T> List<T> listWithNewPlan(String sql, List<?> arguments, RowMapper<T> mapper) throws SQLException {
        return list("SET LOCAL plan_cache_mode = force_custom_plan;" + Transaction.MARKER + sql, arguments, mapper);
    }

    /**
     * Calls a function that writes. Its first two parameters, which it passes to {@code count_write}, are bound here.
     */
    public void write(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        if (counter.needsNewRow()) {
            WriteCounter.Count previous = counter.lastAcknowledged();
            if (previous == null) {
                // The thread has no count of its own yet, and a pooler may have replaced the server.
                checkAcknowledgedWrites();
            }
            counter.abandonRow();
            count(
                    START_WRITER,
                    previous == null
                            ? List.of(0L, 0L, counter.obsoleteWriterId())
                            : List.of(previous.writerId(), previous.writes(), counter.obsoleteWriterId()),
                    row -> {});
        }
        count(sql, arguments, handler);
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

    void checkAcknowledgedWrites() throws SQLException {
        query("SELECT muster.check_writes(?, ?)", withAcknowledgedWrites(), row -> {});
    }

    Connection connection() {
        return connection;
    }

    /** Runs a statement and rolls it back. */
    void rehearse(String sql, List<?> arguments) throws SQLException {
        transaction.rehearse(sql, arguments);
    }

    private void count(String sql, List<?> arguments, RowHandler handler) throws SQLException {
        WriteCounter.Count count = counter.next();
        List<Object> all = new ArrayList<>(arguments.size() + 2);
        all.add(count.writerId());
        all.add(count.writes());
        all.addAll(arguments);
        transaction.commitWrite(sql, all, () -> counter.onAcknowledged(count), handler);
    }
}
