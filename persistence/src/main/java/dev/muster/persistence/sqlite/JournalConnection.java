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
public final class JournalConnection implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(JournalConnection.class);
    private static final int NATIVE_BUSY_TIMEOUT_MILLIS = 250;
    /** Writers of several processes take turns by chance; who looks often is not left out for long. */
    private static final Duration LOCK_POLL_INTERVAL = Duration.ofNanos(500_000);

    private final SqliteSettings settings;
    private final SQLiteConnection connection;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    /** The last number given to an event, in a transaction that has given any; otherwise 0. */
    private long lastOrdinal;

    /** Something to read or to write. */
    @FunctionalInterface
    interface SqlWork<T extends @Nullable Object> {
        T run(JournalConnection db) throws SQLException;
    }

    private JournalConnection(SqliteSettings settings, SQLiteConnection connection) {
        this.settings = settings;
        this.connection = connection;
    }

    /**
     * Opens the file, creating folder, file and schema if they are missing, and waits out a lock up to the busy timeout.
     *
     * @throws SQLException if that fails: one sentence that says why and what to do
     */
    public static JournalConnection open(SqliteSettings settings) throws SQLException {
        SqliteErrors.prepareFile(settings.file());
        return open(settings, new SQLiteConfig());
    }

    /** As {@link #open(SqliteSettings)}, but creates no file. */
    static JournalConnection openExisting(SqliteSettings settings) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.resetOpenMode(SQLiteOpenMode.CREATE);
        return open(settings, config);
    }

    private static JournalConnection open(SqliteSettings settings, SQLiteConfig config) throws SQLException {
        try {
            return retryWhileBusy(
                    System.nanoTime() + settings.busyTimeout().toNanos(), () -> connect(settings, config));
        } catch (SQLException failed) {
            throw SqliteErrors.withExplanation(settings.file(), failed);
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
        lastOrdinal = 0;
        try {
            connection.setBusyTimeout(0);
            retryWhileBusy(deadlineNanos, () -> {
                execute("BEGIN IMMEDIATE");
                return this;
            });
            connection.setBusyTimeout(NATIVE_BUSY_TIMEOUT_MILLIS);
        } catch (SQLException failed) {
            throw SqliteErrors.withExplanation(settings.file(), failed);
        }
    }

    /** A number for an event, higher than any before; whoever begins a transaction has the file to himself. */
    long nextOrdinal() throws SQLException {
        if (lastOrdinal == 0) {
            lastOrdinal = queryLong("SELECT ordinal FROM store");
        }
        lastOrdinal++;
        return lastOrdinal;
    }

    /** Ends a transaction, and makes sure that its numbers are not given again. */
    void commit() throws SQLException {
        if (lastOrdinal > 0) {
            update("UPDATE store SET ordinal = ?", lastOrdinal);
        }
        execute("COMMIT");
    }

    /** Runs a statement without result. */
    public void execute(String sql) throws SQLException {
        prepare(sql).execute();
    }

    /** Runs several, in their order. */
    void executeAll(List<String> sqlStatements) throws SQLException {
        for (String sql : sqlStatements) {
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
    long queryLong(String sql, @Nullable Object... values) throws SQLException {
        try (ResultSet row = query(sql, values)) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    /** The identity that the file was given when it was created: tells one store from another, whatever its path. */
    public String storeIdentity() throws SQLException {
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
    void closeQuietly() {
        try {
            close();
        } catch (SQLException failed) {
            LOG.warn("Failed to close a connection to the journal [{}]", settings.file(), failed);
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
        PreparedStatement cached = prepared.get(sql);
        if (cached == null) {
            cached = connection.prepareStatement(sql);
            prepared.put(sql, cached);
        }
        return cached;
    }

    /** Looks at whose file it is before changing anything in it. */
    private static JournalConnection connect(SqliteSettings settings, SQLiteConfig config) throws SQLException {
        SQLiteConnection connection = SqliteConnections.open(settings.file(), config);
        try {
            connection.setBusyTimeout(NATIVE_BUSY_TIMEOUT_MILLIS);
            JournalConnection db = new JournalConnection(settings, connection);
            SqliteSchema.requireCompatible(db);
            configure(connection, settings);
            SqliteSchema.createOrMigrate(db);
            return db;
        } catch (SQLException | RuntimeException failed) {
            connection.close();
            throw failed;
        }
    }

    private static void configure(Connection connection, SqliteSettings settings) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("PRAGMA journal_mode = WAL");
            statement.execute("PRAGMA journal_size_limit = " + WalCheckpointer.MAX_WAL_BYTES);
            statement.execute("PRAGMA synchronous = " + settings.synchronous());
            // What is deleted may be personal: it is overwritten, also in pages that are free.
            statement.execute("PRAGMA secure_delete = ON");
        }
    }

    /** One attempt follows the deadline, so that a process which stood still meanwhile learns what became of the file. */
    private static <T> T retryWhileBusy(long deadlineNanos, SqlAttempt<T> attempt) throws SQLException {
        while (true) {
            boolean isLastAttempt = System.nanoTime() - deadlineNanos >= 0;
            try {
                return attempt.run();
            } catch (SQLException failed) {
                if (!SqliteErrors.isBusy(failed) || isLastAttempt) {
                    throw failed;
                }
                LockSupport.parkNanos(LOCK_POLL_INTERVAL.toNanos());
            }
        }
    }

    @FunctionalInterface
    private interface SqlAttempt<T> {
        T run() throws SQLException;
    }
}
