package dev.muster.persistence.postgresql.connection;

import java.sql.SQLException;
import java.util.List;

/** Why a request has to be sent again, although the connection works. */
record Obstacle(Kind kind, String description) {
    enum Kind {
        LOCKED_ROW,
        LOCKED_TABLE,
        CANCELED
    }

    static final Obstacle LOCKED_ROW =
            new Obstacle(Kind.LOCKED_ROW, "another transaction holds a lock. Look for it in pg_stat_activity.");

    private static final String QUERY_CANCELED = "57014";

    /** Includes locks that are only requested, because statements queue behind those too. */
    private static final String FIND_LOCKED_TABLE = """
            SELECT c.relname, l.pid FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
            WHERE l.locktype = 'relation' AND c.relnamespace = to_regnamespace('muster')
                AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
                AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
            ORDER BY c.relkind DESC, l.granted DESC LIMIT 1""";

    /** Finds the cause of contention. The server reports the same error for a locked row and a locked table. */
    static Obstacle find(Session session, SQLException contention) throws SQLException {
        List<String> locked = session.list(
                FIND_LOCKED_TABLE,
                List.of(),
                row -> "another transaction holds a lock on " + row.getString(1) + ". Look for the pid " + row.getInt(2)
                        + " in pg_stat_activity.");
        if (!locked.isEmpty()) {
            return new Obstacle(Kind.LOCKED_TABLE, locked.get(0));
        }
        return SqlErrors.stateOf(contention).equals(QUERY_CANCELED)
                ? new Obstacle(
                        Kind.CANCELED,
                        "the server keeps canceling the statement. Check statement_timeout and the load.")
                : LOCKED_ROW;
    }

    String describeTimeout(PostgresqlSettings settings) {
        return "Timed out after " + settings.timeout().toSeconds() + " s in " + settings.describe() + ", because "
                + description;
    }
}
