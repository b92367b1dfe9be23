package dev.muster.persistence.postgresql.connection;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Why a request has to be sent again, although the connection works.
 *
 * @param table the locked table or index, or an empty string if the obstacle is of another kind
 */
record Obstacle(Kind kind, String table, String description) {
    enum Kind {
        LOCKED_ROW,
        LOCKED_TABLE,
        /** A lock that may be on a row or a table, because the role cannot read {@code pg_locks}. */
        UNKNOWN_LOCK,
        CANCELED
    }

    static final Obstacle LOCKED_ROW =
            new Obstacle(Kind.LOCKED_ROW, "", "another transaction holds a lock. Look for it in pg_stat_activity.");

    private static final Obstacle UNKNOWN_LOCK = new Obstacle(Kind.UNKNOWN_LOCK, "", LOCKED_ROW.description);
    private static final Obstacle CANCELED = new Obstacle(
            Kind.CANCELED, "", "the server keeps canceling the statement. Check statement_timeout and the load.");

    private static final String QUERY_CANCELED = "57014";
    private static final String LOCK_NOT_AVAILABLE = "55P03";

    /** The context of a wait for a row starts with a line that has the row's address, in any language. */
    private static final Pattern ROW_ADDRESS = Pattern.compile(".*\\(\\d+, ?\\d+\\)");

    /** Includes locks that are only requested, because statements queue behind those too. */
    private static final String FIND_LOCKED_TABLES = """
            SELECT c.relname, l.pid FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
            WHERE l.locktype = 'relation' AND c.relnamespace = to_regnamespace('muster')
                AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
                AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
            ORDER BY c.relkind DESC, l.granted DESC""";

    /**
     * Finds the cause of contention. A locked row and a locked table have the same SQLSTATE, but the error's context
     * identifies the row, or quotes the statement that was waiting.
     */
    static Obstacle find(Session session, SQLException contention) throws SQLException {
        String state = SqlErrors.stateOf(contention);
        if (state.equals(QUERY_CANCELED)) {
            return CANCELED;
        }
        String context = contextOf(contention);
        if (!state.equals(LOCK_NOT_AVAILABLE) || isWaitForRow(context)) {
            return LOCKED_ROW;
        }
        try {
            List<Obstacle> locked = findLockedTables(session);
            return locked.stream()
                    .filter(lock -> lock.isNamedIn(context))
                    .findFirst()
                    .orElse(locked.isEmpty() ? LOCKED_ROW : locked.get(0));
        } catch (SQLException failed) {
            if (!SqlErrors.wasRolledBack(failed)) {
                throw failed;
            }
            return UNKNOWN_LOCK;
        }
    }

    /** Returns an obstacle for each lock on a table of the schema that can block a statement. */
    static List<Obstacle> findLockedTables(Session session) throws SQLException {
        return session.list(
                FIND_LOCKED_TABLES,
                List.of(),
                row -> new Obstacle(
                        Kind.LOCKED_TABLE,
                        row.getString(1),
                        "another transaction holds a lock on " + row.getString(1) + ". Look for the pid "
                                + row.getInt(2) + " in pg_stat_activity."));
    }

    private static String contextOf(SQLException error) {
        ServerErrorMessage message =
                error instanceof PSQLException fromDriver ? fromDriver.getServerErrorMessage() : null;
        if (message == null) {
            return "";
        }
        // A function's statement that waits while it is parsed is reported separately.
        String query = message.getInternalQuery();
        return Objects.requireNonNullElse(message.getWhere(), "") + "\n" + Objects.requireNonNullElse(query, "");
    }

    private static boolean isWaitForRow(String context) {
        return !context.startsWith("SQL") && ROW_ADDRESS.matcher(context).lookingAt();
    }

    private boolean isNamedIn(String context) {
        return Pattern.compile("\\." + Pattern.quote(table) + "\\b")
                .matcher(context)
                .find();
    }

    String describeTimeout(PostgresqlSettings settings) {
        return "Timed out after " + settings.timeout().toSeconds() + " s in " + settings.describe() + ", because "
                + description;
    }
}
