package dev.muster.runtime.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * The tables in a user's database that say what has been written there. Their statements are those that every database knows.
 *
 * <pre>
 *   muster_consumer (consumer, share, log_offset)         up to where each share of a consumer has read the log
 *   muster_consumed (consumer, entity, sequence_nr)       the last event of each entity that counts
 * </pre>
 *
 * <p>A database may take keys for the same that differ in case, accents or trailing blanks. So the key of each row is compared here again. Of entities
 * that meet, the first keeps the row, and the others have theirs under a hash.
 */
final class Marks {
    /** So many characters may be a key in all databases. */
    static final int LONGEST_ENTITY = 250;

    private static final String MAKE_OFFSETS = "CREATE TABLE muster_consumer (consumer VARCHAR(210) NOT NULL,"
            + " share INTEGER NOT NULL, log_offset VARCHAR(2000) NOT NULL, PRIMARY KEY (consumer, share))";
    private static final String MAKE_NUMBERS = "CREATE TABLE muster_consumed (consumer VARCHAR(210) NOT NULL,"
            + " entity VARCHAR(250) NOT NULL, sequence_nr BIGINT NOT NULL, PRIMARY KEY (consumer, entity))";

    private final Connection connection;

    private record Mark(String entity, long last) {}

    /** In a connection that commits only when it is told to. */
    Marks(Connection connection) {
        this.connection = connection;
    }

    /** Makes the tables that are missing. */
    void require() throws SQLException {
        require("muster_consumer", MAKE_OFFSETS);
        require("muster_consumed", MAKE_NUMBERS);
    }

    private void require(String table, String creation) throws SQLException {
        if (isThere(table)) {
            return;
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute(creation);
            connection.commit();
        } catch (SQLException failed) {
            connection.rollback();
            if (!isThere(table)) { // else another node was faster
                throw failed;
            }
        }
    }

    private boolean isThere(String table) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet none = statement.executeQuery("SELECT consumer FROM " + table + " WHERE 1 = 0")) {
            return !none.next();
        } catch (SQLException missing) {
            return false;
        } finally {
            connection.rollback();
        }
    }

    /** Up to where a share has read; null if it has not begun. */
    @Nullable
    String offset(Part part) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(
                "SELECT consumer, log_offset FROM muster_consumer WHERE consumer = ? AND share = ?")) {
            query.setString(1, part.consumer());
            query.setInt(2, part.share());
            try (ResultSet row = query.executeQuery()) {
                if (!row.next()) {
                    return null;
                }
                requireSame(part.consumer(), row.getString(1));
                return row.getString(2);
            }
        }
    }

    /** A share begins. */
    void begin(Part part, String offset) throws SQLException {
        update(
                "INSERT INTO muster_consumer (consumer, share, log_offset) VALUES (?, ?, ?)",
                part.consumer(),
                part.share(),
                offset);
    }

    /** Moves a share on. False if it was not where it should be, as somebody else has moved it. Until the transaction ends, nobody else can. */
    boolean move(Part part, String from, String to) throws SQLException {
        return update(
                        "UPDATE muster_consumer SET log_offset = ? WHERE consumer = ? AND share = ? AND log_offset = ?",
                        to,
                        part.consumer(),
                        part.share(),
                        from)
                == 1;
    }

    /** Takes note of an event. False if it counts already. */
    boolean count(String consumer, String entity, long sequenceNr) throws SQLException {
        String key = ShortName.of(entity, LONGEST_ENTITY);
        Mark mark = mark(consumer, key);
        if (!mark.entity().equals(key)) {
            mark = mark(consumer, ShortName.hashed(entity));
        }
        if (sequenceNr <= mark.last()) {
            return false;
        }
        update(
                mark.last() == 0
                        ? "INSERT INTO muster_consumed (sequence_nr, consumer, entity) VALUES (?, ?, ?)"
                        : "UPDATE muster_consumed SET sequence_nr = ? WHERE consumer = ? AND entity = ?",
                sequenceNr,
                consumer,
                mark.entity());
        return true;
    }

    /** The row that the database finds under a key, which may be that of another entity; a new one if there is none. */
    private Mark mark(String consumer, String key) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(
                "SELECT entity, sequence_nr FROM muster_consumed WHERE consumer = ? AND entity = ?")) {
            query.setString(1, consumer);
            query.setString(2, key);
            try (ResultSet row = query.executeQuery()) {
                return row.next() ? new Mark(row.getString(1), row.getLong(2)) : new Mark(key, 0);
            }
        }
    }

    /** Fails if the rows that the database finds for a consumer are those of another. */
    void requireOwn(String consumer) throws SQLException {
        try (PreparedStatement query =
                connection.prepareStatement("SELECT consumer FROM muster_consumer WHERE consumer = ?")) {
            query.setString(1, consumer);
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    requireSame(consumer, row.getString(1));
                }
            }
        } finally {
            connection.rollback(); // SQLite refuses who has read and then wants to write while others do
        }
    }

    private static void requireSame(String consumer, String found) throws SQLException {
        if (!found.equals(consumer)) {
            throw new SQLException("it takes [" + consumer + "] and [" + found + "] for the same; give this consumer"
                    + " a name that differs in more than its case");
        }
    }

    /** Forgets a consumer. */
    void forget(String consumer) throws SQLException {
        update("DELETE FROM muster_consumer WHERE consumer = ?", consumer);
        update("DELETE FROM muster_consumed WHERE consumer = ?", consumer);
    }

    private int update(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            return statement.executeUpdate();
        }
    }
}
