package dev.muster.persistence.sqlite;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.SerializedValue;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The SQL queries of the event log, which reads the events of all entities in commit order. An event gets its ordinal
 * while its transaction holds the write lock, which only one process has at a time. A reader that has reached an
 * ordinal has therefore seen every lower one that will ever exist.
 */
final class EventLogQueries {
    static final int MAX_PAGE_EVENTS = 500;

    /** A page ends once its payloads reach this size. Each of a consumer's 16 shares holds pages of its own. */
    private static final int MAX_PAGE_BYTES = 512 << 10;

    /**
     * How many consecutive positions (ordinals) of the event log one query scans, which bounds its duration when few
     * events match.
     */
    private static final int MAX_SCANNED_ORDINALS = 20_000;

    /**
     * The rows of a range of ordinals. It omits the entries that an unfinished erasure has yet to remove. If {@code ?9}
     * is true, it has the erasures in place of the tombstones of their generations.
     */
    private static final String SELECT_PAGE = """
            SELECT ordinal, persistence_id, sequence_nr, timestamp, serializer_id, serializer_manifest, payload,
                length(payload), last_sequence_nr
            FROM event CROSS JOIN entity USING (entity)
            WHERE %2$s
                AND (payload IS NOT NULL OR adapter_manifest <> '%1$s' OR ?9 AND sequence_nr %% %3$d = 0)
                AND (last_sequence_nr < %3$d OR payload IS NULL AND NOT ?9 OR NOT EXISTS (
                    SELECT 1 FROM erasure WHERE erasure.entity = event.entity AND end_sequence_nr >= sequence_nr))
            UNION ALL
            SELECT ordinal, persistence_id, end_sequence_nr, timestamp, NULL, NULL, NULL, 0, last_sequence_nr
            FROM erasure CROSS JOIN entity USING (entity)
            WHERE ?9 AND %2$s
            ORDER BY 1 LIMIT ?10""".formatted(Tombstones.SILENT, """
            ordinal > ?1 AND ordinal <= ?2 AND slice BETWEEN ?3 AND ?4 AND slice % ?5 = ?6
                AND substr(persistence_id, 1, ?7) = ?8""", JournalGenerations.SPAN);

    /** Turns a stored payload into the one that is delivered. */
    @FunctionalInterface
    interface Decoder {
        @Nullable
        Object decode(SerializedValue payload);
    }

    /** A page of events, which contains every matching event up to the log position {@code readTo}. */
    record LogPage(long readTo, List<EntityEvent<Object>> events) {}

    private EventLogQueries() {}

    /**
     * The parsed form of a SQLite offset, such as {@code 4711@0123456789abcdef0123456789abcdef}: an ordinal and the
     * store's identity.
     */
    record SqliteOffset(long ordinal, String identity) {
        private static final Pattern FORMAT = Pattern.compile("([0-9]{1,18})@([0-9a-f]{32})");

        static SqliteOffset parse(EventOffset offset) {
            Matcher text = FORMAT.matcher(offset.text());
            if (!text.matches()) {
                throw new IllegalArgumentException("[" + offset.text() + "] is not a valid offset of a SQLite store.");
            }
            return new SqliteOffset(Long.parseLong(text.group(1)), text.group(2));
        }

        EventOffset toEventOffset() {
            return new EventOffset(ordinal + "@" + identity);
        }
    }

    /**
     * Returns the highest position in the global commit order (ordinal) ever assigned to an event, or 0 if there is
     * none.
     */
    static long highestOrdinal(JournalConnection db) throws SQLException {
        return db.queryLong("SELECT ordinal FROM store");
    }

    /** Returns the next page of matching events after an ordinal, in order. */
    static LogPage readPageAfter(JournalConnection db, Decoder decoder, Selection selection, long ordinal)
            throws SQLException {
        // Read the upper bound first, so that events committed between the two statements belong to the next page.
        long lastOrdinal = Math.min(highestOrdinal(db), ordinal + MAX_SCANNED_ORDINALS);
        String identity = db.storeIdentity();
        List<EntityEvent<Object>> events = new ArrayList<>();
        String idPrefix = selection.entityType() + "|";
        try (ResultSet rows = db.query(
                SELECT_PAGE,
                ordinal,
                lastOrdinal,
                selection.slices().first(),
                selection.slices().last(),
                selection.stripe().count(),
                selection.stripe().index(),
                idPrefix.length(),
                idPrefix,
                selection.includesErasures(),
                MAX_PAGE_EVENTS)) {
            long bytes = 0;
            while (rows.next()) {
                SerializedValue payload = SerializedValue.fromColumns(rows, 5);
                long erasedTo = payload.bytes() == null && selection.includesErasures() ? findErasedTo(db, rows) : 0;
                events.add(new EntityEvent<>(
                        rows.getString(2),
                        erasedTo > 0 ? erasedTo : rows.getLong(3),
                        Instant.ofEpochMilli(rows.getLong(4)),
                        new SqliteOffset(rows.getLong(1), identity).toEventOffset(),
                        erasedTo > 0 ? ConsumerLog.Erasure.INSTANCE : decoder.decode(payload)));
                bytes += rows.getLong(8);
                if (events.size() == MAX_PAGE_EVENTS || bytes >= MAX_PAGE_BYTES) {
                    lastOrdinal = rows.getLong(1);
                    break;
                }
            }
        }
        return new LogPage(lastOrdinal, List.copyOf(events));
    }

    /**
     * Returns the end of the erased generation that a row without a payload stands for, or 0 if it is a gap. An earlier
     * release leaves only tombstones: one at the generation's end, and another at its last event if they differ.
     */
    private static long findErasedTo(JournalConnection db, ResultSet row) throws SQLException {
        long sequenceNr = row.getLong(3);
        if (JournalGenerations.isGenerationEnd(sequenceNr)) {
            return sequenceNr;
        }
        long end = (sequenceNr / JournalGenerations.SPAN + 1) * JournalGenerations.SPAN;
        return row.getLong(9) >= end && EventTable.findDeletedTo(db, row.getString(2)) == end ? end : 0;
    }

    /**
     * Returns the ordinal of an offset. Throws {@link IllegalArgumentException} if the offset belongs to another store
     * or is ahead of this one.
     */
    static long resolveOrdinal(JournalConnection db, EventOffset offset) throws SQLException {
        if (offset.equals(EventOffset.START)) {
            return 0;
        }
        SqliteOffset parsed = SqliteOffset.parse(offset);
        if (!parsed.identity().equals(db.storeIdentity())) {
            throw new IllegalArgumentException(
                    "The offset [" + offset.text()
                            + "] belongs to another store. If another cluster runs a SQL consumer with this name on the same database, rename this one. Otherwise reset the projections and read from the start.");
        }
        if (parsed.ordinal() > highestOrdinal(db)) {
            throw new IllegalArgumentException("The offset [" + offset.text()
                    + "] is ahead of the store, which must have been " + History.UNRECORDED_RESTORE
                    + ". Stop the nodes and run that command. Then reset the consumer, or read from the start.");
        }
        return parsed.ordinal();
    }
}
