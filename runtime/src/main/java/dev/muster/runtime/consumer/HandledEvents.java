package dev.muster.runtime.consumer;

import dev.muster.runtime.consumer.ConsumerTables.Row;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Savepoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the events of an SQL consumer, which the event log may deliver twice. The table {@code muster_consumed}
 * stores the last handled sequence number of each entity.
 *
 * <p>An entity's row is keyed by its persistence id whenever possible, because earlier releases have stored it there. It
 * is keyed by the id's hash if the database cannot store the id exactly, or if its collation equates the id with one
 * that already has a row, as MySQL does for case, accents and trailing spaces. For the same reason, the keys that a
 * query returns are compared again in Java.
 */
final class HandledEvents {
    private static final int MAX_KEY_BYTES = 250;

    private final ConsumerTables tables;
    private final String consumerKey;

    /** The consumer key must come from {@link ConsumerTables#resolveConsumerKey}. */
    HandledEvents(ConsumerTables tables, String consumerKey) {
        this.tables = tables;
        this.consumerKey = consumerKey;
    }

    /**
     * Records an event as handled and returns the entity's updated row, or returns null if the event was already
     * handled.
     */
    @Nullable
    Row markHandled(String persistenceId, long sequenceNr) throws SQLException {
        String plainKey = NameShortener.shorten(persistenceId, MAX_KEY_BYTES);
        boolean isAscii = ConsumerTables.isPrintableAscii(plainKey);
        Row plainRow = isAscii ? findRow(plainKey) : null;
        if (plainRow != null && plainRow.text().equals(plainKey)) {
            return advanceIfNewer(plainRow, sequenceNr);
        }
        String hashedKey = NameShortener.hashName(persistenceId);
        Row hashedRow = findRow(hashedKey);
        if (hashedRow != null) {
            return advanceIfNewer(hashedRow, sequenceNr);
        }
        return isAscii
                ? insertRow(plainRow == null ? plainKey : hashedKey, sequenceNr)
                : markHandledTryingPlainKey(plainKey, hashedKey, sequenceNr);
    }

    /**
     * Records an event under the unhashed key if the database can store that key, and under the hash otherwise. The
     * attempt runs within a savepoint, because a failed statement aborts a PostgreSQL transaction.
     */
    private @Nullable Row markHandledTryingPlainKey(String plainKey, String hashedKey, long sequenceNr)
            throws SQLException {
        Savepoint savepoint;
        try {
            savepoint = tables.connection().setSavepoint();
        } catch (SQLFeatureNotSupportedException unsupported) {
            Row found = findRow(plainKey);
            return advanceOrInsert(found, plainKey, found == null ? plainKey : hashedKey, sequenceNr);
        }
        Row existing = null;
        boolean isInserted = false;
        try {
            existing = findRow(plainKey);
            // Outside strict mode, MySQL silently replaces characters that it cannot store.
            isInserted = existing == null && isRowStored(insertRow(plainKey, sequenceNr));
        } catch (SQLException failed) {
            if (!ConsumerTables.isUnstorableTextError(failed) && !ConsumerTables.hasSqlStateClass(failed, "23")) {
                throw failed;
            }
        }
        if (!isInserted) {
            tables.connection().rollback(savepoint);
        }
        releaseSavepoint(savepoint);
        return isInserted ? new Row(plainKey, sequenceNr) : advanceOrInsert(existing, plainKey, hashedKey, sequenceNr);
    }

    /** Advances {@code found} if it is the entity's own row, and otherwise inserts a row under {@code newKey}. */
    private @Nullable Row advanceOrInsert(@Nullable Row found, String plainKey, String newKey, long sequenceNr)
            throws SQLException {
        return found != null && found.text().equals(plainKey)
                ? advanceIfNewer(found, sequenceNr)
                : insertRow(newKey, sequenceNr);
    }

    /**
     * Releases a savepoint if possible. Some drivers do not support this, and HSQLDB fails after a rollback to the
     * savepoint.
     */
    private void releaseSavepoint(Savepoint savepoint) {
        try {
            tables.connection().releaseSavepoint(savepoint);
        } catch (SQLException ignored) {
            // The savepoint is released when the transaction ends, and a broken connection will also fail the next
            // statement.
        }
    }

    /**
     * Returns whether a row returned by {@link #markHandled} is still in the table. It is not if the transaction was
     * rolled back.
     */
    boolean isRowStored(Row row) throws SQLException {
        return row.equals(findRow(row.text()));
    }

    /** Returns the row that matches a key under the database's collation. That row may belong to a different entity. */
    private @Nullable Row findRow(String key) throws SQLException {
        List<Row> rows = tables.query(
                "SELECT entity, sequence_nr FROM muster_consumed WHERE consumer = ? AND entity = ?", consumerKey, key);
        return rows.isEmpty() ? null : rows.get(0);
    }

    private @Nullable Row advanceIfNewer(Row row, long sequenceNr) throws SQLException {
        if (sequenceNr <= row.number()) {
            return null;
        }
        tables.update(
                "UPDATE muster_consumed SET sequence_nr = ? WHERE consumer = ? AND entity = ?",
                sequenceNr,
                consumerKey,
                row.text());
        return new Row(row.text(), sequenceNr);
    }

    private Row insertRow(String key, long sequenceNr) throws SQLException {
        tables.update(
                "INSERT INTO muster_consumed (consumer, entity, sequence_nr) VALUES (?, ?, ?)",
                consumerKey,
                key,
                sequenceNr);
        return new Row(key, sequenceNr);
    }
}
