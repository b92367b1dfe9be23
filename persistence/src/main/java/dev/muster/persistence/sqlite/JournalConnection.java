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

/**
 * A connection to a journal file, with a cache of prepared statements and helpers for transactions. Not thread safe.
 */
public final class JournalConnection implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(JournalConnection.class);
    private static final int NATIVE_BUSY_TIMEOUT_MILLIS = 250;
    /**
     * The delay between attempts to get SQLite's write lock. The lock has no queue, so a process must poll often to get
     * its turn.
     */
    private static final Duration LOCK_POLL_INTERVAL = Duration.ofNanos(500_000);

    private final SqliteSettings settings;
    private final SQLiteConnection connection;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();
    /**
     * The last position in the global event order (ordinal) that the current transaction has read or assigned, or 0
     * if it has done neither.
     */
    private long lastOrdinal;

    /** A unit of work that reads or writes through a connection. */
    @FunctionalInterface
    interface SqlWork<T extends @Nullable Object> {
        T run(JournalConnection db) throws SQLException;
    }

    private JournalConnection(SqliteSettings settings, SQLiteConnection connection) {
        this.settings = settings;
        this.connection = connection;
    }

    /**
     * Opens the file, creating its directory, the file and the schema if they are missing. Waits for a lock for up to
     * the busy timeout.
     *
     * @throws SQLException if that fails; the message gives the cause and the remedy
     */
    public static JournalConnection open(SqliteSettings settings) throws SQLException {
        SqliteErrors.validatePathAndCreateFile(settings.file());
        return open(settings, new SQLiteConfig());
    }

    /** Like {@link #open(SqliteSettings)}, but never creates the file. */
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
     * Begins a transaction that holds the write lock, waiting for the lock for up to the busy timeout.
     *
     * @throws SQLException if that fails; the message gives the cause and the remedy
     */
    public void begin() throws SQLException {
        begin(System.nanoTime() + settings.busyTimeout().toNanos());
    }

    /**
     * Like {@link #begin()}, with a {@link System#nanoTime} deadline. Makes one attempt even if the deadline has
     * passed.
     */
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

    /**
     * Assigns the next position in the global event order (ordinal). Counting in memory is safe, because the
     * transaction holds the write lock.
     */
    long nextOrdinal() throws SQLException {
        lastOrdinal = peekNextOrdinal();
        return lastOrdinal;
    }

    /** Returns what {@link #nextOrdinal} will return, without assigning it. */
    long peekNextOrdinal() throws SQLException {
        if (lastOrdinal == 0) {
            lastOrdinal = queryLong("SELECT ordinal FROM store");
        }
        return lastOrdinal + 1;
    }

    /**
     * Commits the transaction. It also stores the last event position (ordinal) that the transaction assigned, so that
     * positions are never reused.
     */
    void commit() throws SQLException {
        if (lastOrdinal > 0) {
            update("UPDATE store SET ordinal = ?", lastOrdinal);
        }
        execute("COMMIT");
    }

    public void execute(String sql) throws SQLException {
        prepare(sql).execute();
    }

    void executeAll(List<String> sqlStatements) throws SQLException {
        for (String sql : sqlStatements) {
            execute(sql);
        }
    }

    /** Executes a statement and returns the number of changed rows. */
    int update(String sql, @Nullable Object... values) throws SQLException {
        return bind(sql, values).executeUpdate();
    }

    /**
     * Executes a query. The caller must close the result before running the same query again, because the statement is
     * cached.
     */
    ResultSet query(String sql, @Nullable Object... values) throws SQLException {
        return bind(sql, values).executeQuery();
    }

    /** Executes a query for a single number. Returns 0 if there is no row or the value is null. */
    long queryLong(String sql, @Nullable Object... values) throws SQLException {
        try (ResultSet row = query(sql, values)) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    /** Returns the random identity that the file received when it was created, which is independent of its path. */
    public String storeIdentity() throws SQLException {
        try (ResultSet row = query("SELECT identity FROM store")) {
            row.next();
            return row.getString(1);
        }
    }

    /** Returns the driver's connection, on which a progress handler can count or limit SQLite's work. */
    Connection jdbc() {
        return connection;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    /** Closes the connection, logging a failure instead of throwing it. */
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

    /**
     * Opens and configures a connection, and creates or migrates the schema. It verifies that the file is a compatible
     * journal before changing anything in it.
     */
    private static JournalConnection connect(SqliteSettings settings, SQLiteConfig config) throws SQLException {
        config.setGetGeneratedKeys(false); // The driver would run a second statement after each INSERT.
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
            // Deleted data may be personal, so SQLite must overwrite it, including on free pages.
            statement.execute("PRAGMA secure_delete = ON");
        }
    }

    /**
     * Retries while the database is locked. One last attempt follows the deadline, so that a process that was stalled
     * past it does not fail on an outdated result.
     */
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
