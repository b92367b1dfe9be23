package dev.muster.persistence.sqlite;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * A journal file that no other connection has open or can open until {@link #close}. The operating system releases the
 * lock if the process dies. Not thread safe.
 */
public final class LockedJournal implements AutoCloseable {
    private static final int BUSY_TIMEOUT_MILLIS = 250;

    private static final String COUNT_MISSING_ROWS = """
            SELECT (SELECT count(*) FROM event WHERE entity NOT IN (SELECT entity FROM entity)
                    OR previous > 0 AND NOT EXISTS (SELECT 1 FROM event AS former WHERE former.ordinal = event.previous))
                + (SELECT count(*) FROM entity WHERE last_ordinal > 0
                    AND NOT EXISTS (SELECT 1 FROM event WHERE ordinal = last_ordinal))""";

    private final Path file;
    private final Connection connection;

    private LockedJournal(Path file, Connection connection) {
        this.file = file;
        this.connection = connection;
    }

    /**
     * Opens and locks an existing file. It does not upgrade an older format.
     *
     * @throws IllegalStateException if the file is in use or is not a journal of the current format; the message gives
     *     the cause and the remedy
     */
    public static LockedJournal open(Path file) {
        SQLiteConfig config = new SQLiteConfig();
        config.resetOpenMode(SQLiteOpenMode.CREATE);
        config.setLockingMode(SQLiteConfig.LockingMode.EXCLUSIVE);
        config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
        try {
            Connection connection = SqliteConnections.open(file, config);
            try (Statement statement = connection.createStatement()) {
                SqliteSchema.requireCurrent(statement);
                // In this locking mode, the lock outlasts the transaction.
                statement.execute("BEGIN EXCLUSIVE");
                statement.execute("ROLLBACK");
                return new LockedJournal(file, connection);
            } catch (SQLException unusable) {
                connection.close();
                throw unusable;
            }
        } catch (SQLException unusable) {
            throw SqliteErrors.isBusy(unusable)
                    ? new IllegalStateException(
                            "The journal file [" + file
                                    + "] is in use; stop all nodes and other programs that have it open.",
                            unusable)
                    : explain(file, unusable);
        }
    }

    /** Throws like {@link #open} if another connection has the file open. */
    public static void requireUnused(Path file) {
        try {
            open(file).close();
        } catch (SQLException failed) {
            throw explain(file, failed);
        }
    }

    /** Converts an error of the SQLite driver to one whose message names the file, the cause and the remedy. */
    public static IllegalStateException explain(Path file, SQLException failure) {
        return new IllegalStateException(
                SqliteErrors.withExplanation(file, failure).getMessage(), failure);
    }

    /** Returns the connection that holds the lock, in autocommit mode. */
    public Connection connection() {
        return connection;
    }

    /** Returns the random identity that the file received when it was created. */
    public String identity() throws SQLException {
        return queryText("SELECT identity FROM store");
    }

    /** Returns the highest position of the event log that was ever assigned. */
    public long highestOrdinal() throws SQLException {
        return Long.parseLong(queryText("SELECT ordinal FROM store"));
    }

    /**
     * Reads and checks the whole file.
     *
     * @throws IllegalStateException if it is damaged
     */
    public void requireIntact() throws SQLException {
        if (!queryText("PRAGMA integrity_check(1)").equals("ok")
                || !queryText(COUNT_MISSING_ROWS).equals("0")) {
            throw new IllegalStateException("The journal file [" + file
                    + "] is damaged; muster ctl journal rescue saves what can still be read.");
        }
    }

    /** Returns the notice that was passed to {@link #retire}, or empty if the file is not retired. */
    public Optional<String> retirementNotice() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet trigger = statement.executeQuery(Retirement.SELECT_TRIGGER)) {
            return Retirement.readNotice(trigger);
        }
    }

    /** Makes nodes of every release refuse the file with {@code notice}. The stored data does not change. */
    public void retire(String notice) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("BEGIN");
            Retirement.createTriggers(statement, notice);
            statement.execute("COMMIT");
        }
    }

    /** Returns whether the file is a backup whose restore has not been recorded. */
    public boolean isUnrecordedBackup() throws SQLException {
        return !queryText(SqliteRestores.COUNT_MARKS).equals("0");
    }

    /** Reverses {@link #retire}. The file lacks the later writes, so it counts as a backup. */
    public void reactivate() throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("BEGIN");
            Retirement.dropTriggers(statement);
            SqliteRestores.markAsBackup(statement);
            statement.execute("COMMIT");
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    private String queryText(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }
}
