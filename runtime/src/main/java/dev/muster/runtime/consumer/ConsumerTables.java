package dev.muster.runtime.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Creates and accesses the two tables that Muster keeps in the database of an SQL consumer. {@link ShareOffsets} and
 * {@link HandledEvents} each manage the rows of one table.
 *
 * <p>The schema cannot change, because the database user may not be allowed to alter the
 * tables. All statements work unchanged on PostgreSQL, MySQL, MariaDB, H2 and SQLite.
 */
final class ConsumerTables {
    private static final String CREATE_OFFSETS = "CREATE TABLE muster_consumer (consumer VARCHAR(210) NOT NULL,"
            + " share INTEGER NOT NULL, log_offset VARCHAR(2000) NOT NULL, PRIMARY KEY (consumer, share))";
    private static final String CREATE_EVENTS = "CREATE TABLE muster_consumed (consumer VARCHAR(210) NOT NULL,"
            + " entity VARCHAR(250) NOT NULL, sequence_nr BIGINT NOT NULL, PRIMARY KEY (consumer, entity))";

    /** MySQL and MariaDB report text outside a column's character set with these codes and a generic SQL state. */
    private static final Set<Integer> MYSQL_CHARSET_ERRORS = Set.of(1267, 1366, 3988);

    /** One row of a query that selects a text column and a numeric column. */
    record Row(String text, long number) {}

    private final Connection connection;
    private final ShareClaims claims;
    private final Duration timeLimit;

    /** The connection must have auto-commit disabled. */
    ConsumerTables(Connection connection, ShareClaims claims, Duration timeLimit) {
        this.connection = connection;
        this.claims = claims;
        this.timeLimit = timeLimit;
    }

    /** Must precede a transaction's first write to the rows of a share. */
    void claimShare(String key, int share) throws SQLException {
        claims.claim(this, key, share, timeLimit);
    }

    Connection connection() {
        return connection;
    }

    /** Creates the missing tables. Ends the current transaction. */
    void createTablesIfMissing() throws SQLException {
        createTableIfMissing("muster_consumer", CREATE_OFFSETS);
        createTableIfMissing("muster_consumed", CREATE_EVENTS);
    }

    private void createTableIfMissing(String table, String createStatement) throws SQLException {
        if (tableExists(table)) {
            return;
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute(createStatement);
            connection.commit();
        } catch (SQLException failed) {
            connection.rollback();
            if (!tableExists(table)) { // If the table exists now, another share created it concurrently.
                throw failed;
            }
        }
    }

    private boolean tableExists(String table) throws SQLException {
        try {
            return query("SELECT consumer, 0 FROM " + table + " WHERE 1 = 0").isEmpty();
        } catch (SQLException missing) {
            return false;
        } finally {
            connection.rollback();
        }
    }

    /**
     * Returns the key to use in the {@code consumer} column: the consumer's name and entity type, or their hash if the
     * database's character set cannot store them. Call this before the transaction writes anything, because it may roll
     * back.
     */
    String resolveConsumerKey(String consumer) throws SQLException {
        if (isPrintableAscii(consumer)) {
            return consumer;
        }
        String hash = NameShortener.hashName(consumer);
        try {
            if (!queryShareRows(hash).isEmpty()) {
                return hash;
            }
            List<Row> unused = queryShareRows(consumer);
            return consumer;
        } catch (SQLException failed) {
            if (isUnstorableTextError(failed)) {
                return hash;
            }
            throw failed;
        } finally {
            endReadTransaction();
        }
    }

    /** Deletes all rows of a consumer. */
    void deleteConsumerRows(String key) throws SQLException {
        for (Row share : queryShareRows(key)) {
            requireSameConsumer(key, share.text());
        }
        endReadTransaction();
        for (int share = 0; share < ShareId.SHARE_COUNT; share++) {
            claimShare(key, share);
        }
        update("DELETE FROM muster_consumer WHERE consumer = ?", key);
        update("DELETE FROM muster_consumed WHERE consumer = ?", key);
    }

    private List<Row> queryShareRows(String key) throws SQLException {
        return query("SELECT consumer, share FROM muster_consumer WHERE consumer = ?", key);
    }

    /**
     * Ends a read-only transaction before a write. SQLite does not wait for the write lock in a transaction that has
     * already read.
     */
    void endReadTransaction() throws SQLException {
        connection.rollback();
    }

    /** Throws if the database's collation matched the row of a different consumer. */
    static void requireSameConsumer(String key, String foundKey) throws SQLException {
        if (!foundKey.equals(key)) {
            throw new SQLException("the database treats the consumers [" + key + "] and [" + foundKey
                    + "] as the same; give this consumer a name that differs in more than its case");
        }
    }

    /** Returns whether the text is printable ASCII, which every character set can store. */
    static boolean isPrintableAscii(String text) {
        return text.chars().allMatch(character -> character >= ' ' && character <= '~');
    }

    /**
     * Returns whether a statement failed because the database cannot store its text, as opposed to a transient fault
     * that a retry may overcome.
     */
    static boolean isUnstorableTextError(SQLException failure) {
        return hasSqlStateClass(failure, "22")
                || (hasSqlStateClass(failure, "HY") && MYSQL_CHARSET_ERRORS.contains(failure.getErrorCode()));
    }

    static boolean hasSqlStateClass(SQLException failure, String prefix) {
        String state = failure.getSQLState();
        return state != null && state.startsWith(prefix);
    }

    /** Runs a query that selects a text column and a numeric column. */
    List<Row> query(String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bindParameters(statement, parameters);
            List<Row> rows = new ArrayList<>();
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    rows.add(new Row(result.getString(1), result.getLong(2)));
                }
            }
            return rows;
        }
    }

    int update(String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bindParameters(statement, parameters);
            return statement.executeUpdate();
        }
    }

    private static void bindParameters(PreparedStatement statement, Object[] parameters) throws SQLException {
        for (int i = 0; i < parameters.length; i++) {
            statement.setObject(i + 1, parameters[i]);
        }
    }
}
