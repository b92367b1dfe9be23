package dev.muster.persistence.sqlite;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.sqlite.SQLiteConfig;

/**
 * Keeps nodes from continuing on a journal file whose data has moved to another store. A retired file has triggers that
 * reject every write with a notice. Unlike a flag, they also stop earlier releases, and they leave the data readable
 * for checks and backups.
 */
public final class Retirement {
    /** Returns the definition of one trigger if the file is retired, and no row otherwise. */
    static final String SELECT_TRIGGER = "SELECT sql FROM sqlite_master WHERE name = 'retired_store_UPDATE'";

    private static final List<String> TABLES = List.of("store", "entity", "event", "snapshot", "state", "mark");
    private static final List<String> OPERATIONS = List.of("INSERT", "UPDATE", "DELETE");

    private Retirement() {}

    /** Returns whether a file's data has been copied to another store, or false if the file cannot be read. */
    public static boolean isRetired(Path file) {
        SQLiteConfig readOnly = new SQLiteConfig();
        readOnly.setReadOnly(true);
        readOnly.setBusyTimeout((int) SqliteFile.BUSY_TIMEOUT.toMillis());
        try (Connection connection = SqliteConnections.open(file, readOnly);
                Statement statement = connection.createStatement();
                ResultSet trigger = statement.executeQuery(SELECT_TRIGGER)) {
            return trigger.next();
        } catch (SQLException unreadable) {
            return false;
        }
    }

    /** Returns the notice from the result of {@link #SELECT_TRIGGER}, or empty if the file is not retired. */
    static Optional<String> readNotice(ResultSet trigger) throws SQLException {
        if (!trigger.next()) {
            return Optional.empty();
        }
        String sql = trigger.getString(1);
        return Optional.of(
                sql.substring(sql.indexOf('\'') + 1, sql.lastIndexOf('\'')).replace("''", "'"));
    }

    static void createTriggers(Statement statement, String notice) throws SQLException {
        // Every starting node writes a marker, so the trigger on this table is the one that stops it.
        statement.execute(FileMarkers.CREATE_TABLE);
        for (String table : TABLES) {
            for (String operation : OPERATIONS) {
                statement.execute("CREATE TRIGGER IF NOT EXISTS retired_" + table + "_" + operation + " BEFORE "
                        + operation + " ON " + table + " BEGIN SELECT RAISE(ABORT, '" + notice.replace("'", "''")
                        + "'); END");
            }
        }
    }

    static void dropTriggers(Statement statement) throws SQLException {
        for (String table : TABLES) {
            for (String operation : OPERATIONS) {
                statement.execute("DROP TRIGGER IF EXISTS retired_" + table + "_" + operation);
            }
        }
    }
}
