package dev.muster.runtime.consumer;

import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.ConsumerTables.Row;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the offset of one share in the table {@code muster_consumer}. The share's row also serves as its
 * lock.
 *
 * <p>An offset that does not fit the column is split across extra rows, numbered {@code share + 1000}, {@code share +
 * 2000} and so on. The share's own row then contains the offset's hash.
 */
final class ShareOffsets {
    private static final int COLUMN_LENGTH = 2000;
    private static final int CHUNK_STRIDE = 1000;
    private static final String SPLIT_PREFIX = "split:";

    private final ConsumerTables tables;
    private final String consumerKey;
    private final int share;

    /** The consumer key must come from {@link ConsumerTables#resolveConsumerKey}. */
    ShareOffsets(ConsumerTables tables, String consumerKey, int share) {
        this.tables = tables;
        this.consumerKey = consumerKey;
        this.share = share;
    }

    /** Returns the stored offset, after creating the share's row if it is missing. */
    EventOffset readOrCreate() throws SQLException {
        tables.claimShare(consumerKey, share); // Ends a former owner's transaction even if no event is due.
        for (Row row : tables.query(
                "SELECT consumer, share FROM muster_consumer WHERE consumer = ? AND share = ?", consumerKey, share)) {
            ConsumerTables.requireSameConsumer(consumerKey, row.text());
        }
        EventOffset stored = readOffset();
        if (stored != null) {
            return stored;
        }
        tables.endReadTransaction();
        tables.claimShare(consumerKey, share);
        insertRow(share, EventOffset.START.text());
        return EventOffset.START;
    }

    /**
     * Returns the stored offset, or null if the share has no row. A single query reads all chunks, so that they come
     * from the same committed write.
     */
    private @Nullable EventOffset readOffset() throws SQLException {
        List<String> texts = tables
                .query("SELECT log_offset, share FROM muster_consumer WHERE consumer = ? ORDER BY share", consumerKey)
                .stream()
                .filter(row -> row.number() % CHUNK_STRIDE == share)
                .map(Row::text)
                .toList();
        if (texts.isEmpty()) {
            return null;
        }
        String head = texts.get(0);
        EventOffset offset =
                new EventOffset(head.startsWith(SPLIT_PREFIX) ? String.join("", texts.subList(1, texts.size())) : head);
        if (!toHeadRowText(offset).equals(head)) {
            throw new SQLException("the rows of share " + share + " of [" + consumerKey
                    + "] in muster_consumer are incomplete; restore the table or reset the consumer");
        }
        return offset;
    }

    /** Locks the share's row until the transaction ends, and throws unless it contains the expected offset. */
    void lockAndVerifyOffset(EventOffset expected) throws SQLException {
        tables.claimShare(consumerKey, share);
        tables.update(
                "UPDATE muster_consumer SET log_offset = log_offset WHERE consumer = ? AND share = ?",
                consumerKey,
                share);
        List<Row> rows = tables.query(
                "SELECT log_offset, share FROM muster_consumer WHERE consumer = ? AND share = ?", consumerKey, share);
        if (rows.isEmpty() || !rows.get(0).text().equals(toHeadRowText(expected))) {
            throw offsetChangedException();
        }
    }

    /** Replaces the offset, and fails if it is no longer {@code from}. */
    void compareAndSetOffset(EventOffset from, EventOffset to) throws SQLException {
        if (from.equals(to)) {
            return;
        }
        int updatedRows = tables.update(
                "UPDATE muster_consumer SET log_offset = ? WHERE consumer = ? AND share = ? AND log_offset = ?",
                toHeadRowText(to),
                consumerKey,
                share,
                toHeadRowText(from));
        if (updatedRows != 1) {
            throw offsetChangedException();
        }
        // Delete only rows that exist. Otherwise InnoDB would take gap locks, and shares would deadlock.
        int oldChunkCount = splitIntoChunks(from).size();
        for (int index = 0; index < oldChunkCount; index++) {
            tables.update(
                    "DELETE FROM muster_consumer WHERE consumer = ? AND share = ?", consumerKey, chunkRowNumber(index));
        }
        List<String> chunks = splitIntoChunks(to);
        for (int index = 0; index < chunks.size(); index++) {
            insertRow(chunkRowNumber(index), chunks.get(index));
        }
    }

    private void insertRow(int rowNumber, String text) throws SQLException {
        tables.update(
                "INSERT INTO muster_consumer (consumer, share, log_offset) VALUES (?, ?, ?)",
                consumerKey,
                rowNumber,
                text);
    }

    private int chunkRowNumber(int index) {
        return share + (index + 1) * CHUNK_STRIDE;
    }

    private static String toHeadRowText(EventOffset offset) {
        String text = offset.text();
        return text.length() <= COLUMN_LENGTH ? text : SPLIT_PREFIX + NameShortener.hashName(text);
    }

    /**
     * Splits a long offset into chunks that fit the column; a short offset has none. The offsets of all stores are
     * ASCII, so they can be split at any position.
     */
    private static List<String> splitIntoChunks(EventOffset offset) {
        String text = offset.text();
        List<String> chunks = new ArrayList<>();
        if (text.length() > COLUMN_LENGTH) {
            for (int start = 0; start < text.length(); start += COLUMN_LENGTH) {
                chunks.add(text.substring(start, Math.min(text.length(), start + COLUMN_LENGTH)));
            }
        }
        return chunks;
    }

    private static SQLException offsetChangedException() {
        return new SQLException("the offset in the database has changed: another node has written these events,"
                + " or a commit that seemed to fail has succeeded");
    }
}
