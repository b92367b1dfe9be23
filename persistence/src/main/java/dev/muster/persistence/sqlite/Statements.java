package dev.muster.persistence.sqlite;

import dev.muster.membership.log.OneLineLogger;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteOpenMode;

/** One connection with its prepared statements. For one thread at a time. */
public final class Statements implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Statements.class);
    private static final int NATIVE_WAIT_MILLIS = 250;
    /** Writers of several processes take turns by chance; who looks often is not left out for long. */
    private static final Duration BETWEEN_ATTEMPTS = Duration.ofNanos(500_000);

    private final SqliteSettings settings;
    private final SQLiteConnection connection;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    /** The last number given to an event, in a transaction that has given any; otherwise 0. */
    private long ordinal;

    /** Something to read or to write. */
    @FunctionalInterface
    interface Work<T extends @Nullable Object> {
        T run(Statements statements) throws SQLException;
    }

    private Statements(SqliteSettings settings, SQLiteConnection connection) {
        this.settings = settings;
        this.connection = connection;
    }

    /**
     * Opens the file, creating folder, file and schema if they are missing, and waits out a lock up to the busy timeout.
     *
     * @throws SQLException if that fails: one sentence that says why and what to do
     */
    public static Statements open(SqliteSettings settings) throws SQLException {
        SqliteFailure.requirePlace(settings.file());
        return open(settings, new SQLiteConfig());
    }

    /** As {@link #open(SqliteSettings)}, but creates no file. */
    static Statements reopen(SqliteSettings settings) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.resetOpenMode(SQLiteOpenMode.CREATE);
        return open(settings, config);
    }

    private static Statements open(SqliteSettings settings, SQLiteConfig config) throws SQLException {
        try {
            return whileBusy(System.nanoTime() + settings.busyTimeout().toNanos(), () -> connect(settings, config));
        } catch (SQLException failed) {
            throw SqliteFailure.explained(settings.file(), failed);
        }
    }

    /**
     * Begins a transaction that holds the write lock, waiting for it up to the busy timeout.
     *
     * @throws SQLException if that fails: one sentence that says why and what to do
     */
    public void begin() throws SQLException {
        begin(System.nanoTime() + settings.busyTimeout().toNanos());
    }

    /** As {@link #begin()}, waiting until an instant of {@link System#nanoTime}; tries once if that is over. */
    void begin(long deadlineNanos) throws SQLException {
        ordinal = 0;
        try {
            connection.setBusyTimeout(0);
            whileBusy(deadlineNanos, () -> {
                execute("BEGIN IMMEDIATE");
                return this;
            });
            connection.setBusyTimeout(NATIVE_WAIT_MILLIS);
        } catch (SQLException failed) {
            throw SqliteFailure.explained(settings.file(), failed);
        }
    }

    /** A number for an event, higher than any before; whoever begins a transaction has the file to himself. */
    long nextOrdinal() throws SQLException {
        if (ordinal == 0) {
            ordinal = number("SELECT ordinal FROM store");
        }
        ordinal++;
        return ordinal;
    }

    /** Ends a transaction, and makes sure that its numbers are not given again. */
    void commit() throws SQLException {
        if (ordinal > 0) {
            update("UPDATE store SET ordinal = ?", ordinal);
        }
        execute("COMMIT");
    }

    /** Runs a statement without result. */
    public void execute(String sql) throws SQLException {
        prepare(sql).execute();
    }

    /** Runs several, in their order. */
    void executeAll(List<String> all) throws SQLException {
        for (String sql : all) {
            execute(sql);
        }
    }

    /** Runs a statement that changes rows, and says how many. */
    int update(String sql, @Nullable Object... values) throws SQLException {
        return bind(sql, values).executeUpdate();
    }

    /** Runs a query; the caller closes its result before the next use of the same query. */
    ResultSet query(String sql, @Nullable Object... values) throws SQLException {
        return bind(sql, values).executeQuery();
    }

    /** Runs a query for one number; 0 if there is no row or it is null. */
    long number(String sql, @Nullable Object... values) throws SQLException {
        try (ResultSet row = query(sql, values)) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    /** The identity that the file was given when it was created: tells one store from another, whatever its path. */
    public String identity() throws SQLException {
        try (ResultSet row = query("SELECT identity FROM store")) {
            row.next();
            return row.getString(1);
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    /** Closes a connection that is given up, and logs if that fails. */
    void abandon() {
        try {
            close();
        } catch (SQLException failed) {
            LOG.warn("[{}] was not closed cleanly", settings.file(), failed);
        }
    }

    private PreparedStatement bind(String sql, @Nullable Object... values) throws SQLException {
        PreparedStatement statement = prepare(sql);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }

    private PreparedStatement prepare(String sql) throws SQLException {
        PreparedStatement known = prepared.get(sql);
        if (known == null) {
            known = connection.prepareStatement(sql);
            prepared.put(sql, known);
        }
        return known;
    }

    /** Looks at whose file it is before changing anything in it. */
    private static Statements connect(SqliteSettings settings, SQLiteConfig config) throws SQLException {
        SQLiteConnection connection = Connections.open(settings.file(), config);
        try {
            connection.setBusyTimeout(NATIVE_WAIT_MILLIS);
            Statements statements = new Statements(settings, connection);
            Schema.requireOurs(statements);
            configure(connection, settings);
            Schema.ensure(statements);
            return statements;
        } catch (SQLException | RuntimeException failed) {
            connection.close();
            throw failed;
        }
    }

    private static void configure(Connection connection, SqliteSettings settings) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("PRAGMA journal_mode = WAL");
            statement.execute("PRAGMA journal_size_limit = " + Checkpoint.LARGEST_LOG_BYTES);
            statement.execute("PRAGMA synchronous = " + settings.synchronous());
            // What is deleted may be personal: it is overwritten, also in pages that are free.
            statement.execute("PRAGMA secure_delete = ON");
        }
    }

    /** One attempt follows the deadline, so that a process which stood still meanwhile learns what became of the file. */
    private static <T> T whileBusy(long deadlineNanos, Attempt<T> attempt) throws SQLException {
        while (true) {
            boolean isLast = System.nanoTime() - deadlineNanos >= 0;
            try {
                return attempt.run();
            } catch (SQLException failed) {
                if (!SqliteFailure.isBusy(failed) || isLast) {
                    throw failed;
                }
                LockSupport.parkNanos(BETWEEN_ATTEMPTS.toNanos());
            }
        }
    }

    @FunctionalInterface
    private interface Attempt<T> {
        T run() throws SQLException;
    }
}
