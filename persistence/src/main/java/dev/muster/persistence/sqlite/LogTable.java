package dev.muster.persistence.sqlite;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.Encoded;
import dev.muster.persistence.plugin.Stripe;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.serialization.Serialization;

/**
 * The events of all entities in the order in which they were committed. A number is given to an event while its transaction holds the
 * write lock, which only one process has at a time; so whoever has read up to a number has seen every lower one there will ever be.
 */
final class LogTable {
    /** How many events one read gives at most. */
    static final int PAGE = 500;

    /** After how many bytes of events one read ends. */
    private static final int PAGE_BYTES = 8 << 20;

    /** How many numbers one read looks at, so that it ends soon where hardly any event is of the type. */
    private static final int REACH = 20_000;

    /**
     * Which events.
     *
     * @param idPrefix what their persistence ids begin with; ends with {@code |}
     */
    record Choice(String idPrefix, Slices slices, Stripe stripe) {}

    /** Some events, and the number up to which there is none that is not among them. */
    record Page(long readTo, List<EntityEvent<Object>> events) {}

    private LogTable() {}

    /** An event's number in one store, as an offset: {@code 4711@0123456789abcdef0123456789abcdef}. */
    record Position(long ordinal, String identity) {
        private static final Pattern TEXT = Pattern.compile("([0-9]{1,18})@([0-9a-f]{32})");

        static Position of(EventOffset offset) {
            Matcher text = TEXT.matcher(offset.text());
            if (!text.matches()) {
                throw new IllegalArgumentException("The text [" + offset.text() + "] is no offset of a SQLite store.");
            }
            return new Position(Long.parseLong(text.group(1)), text.group(2));
        }

        EventOffset offset() {
            return new EventOffset(ordinal + "@" + identity);
        }
    }

    /** The highest number that was ever given; 0 if none was. */
    static long highest(Statements statements) throws SQLException {
        return statements.number("SELECT ordinal FROM store");
    }

    /** The next events after a number, in order. */
    static Page after(Statements statements, Serialization serialization, Choice choice, long ordinal)
            throws SQLException {
        // Read first: what is committed between the two statements belongs to the next page.
        long last = Math.min(highest(statements), ordinal + REACH);
        String identity = statements.identity();
        List<EntityEvent<Object>> events = new ArrayList<>();
        try (ResultSet rows = statements.query(
                """
                SELECT ordinal, persistence_id, sequence_nr, timestamp, serializer_id, serializer_manifest, payload,
                    length(payload)
                FROM event CROSS JOIN entity USING (entity)
                WHERE ordinal > ? AND ordinal <= ? AND slice BETWEEN ? AND ? AND slice % ? = ?
                    AND substr(persistence_id, 1, ?) = ? AND (payload IS NOT NULL OR adapter_manifest <> ?)
                ORDER BY ordinal LIMIT ?""",
                ordinal,
                last,
                choice.slices().first(),
                choice.slices().last(),
                choice.stripe().count(),
                choice.stripe().index(),
                choice.idPrefix().length(),
                choice.idPrefix(),
                Tombstones.SILENT,
                PAGE)) {
            long bytes = 0;
            while (rows.next()) {
                events.add(new EntityEvent<>(
                        rows.getString(2),
                        rows.getLong(3),
                        Instant.ofEpochMilli(rows.getLong(4)),
                        new Position(rows.getLong(1), identity).offset(),
                        Encoded.read(serialization, rows, 5)));
                bytes += rows.getLong(8);
                if (events.size() == PAGE || bytes >= PAGE_BYTES) {
                    last = rows.getLong(1);
                    break;
                }
            }
        }
        return new Page(last, List.copyOf(events));
    }

    /** Where an offset points to, if it is one of this store and the store has come so far. */
    static long positionOf(Statements statements, EventOffset offset) throws SQLException {
        if (offset.equals(EventOffset.START)) {
            return 0;
        }
        Position position = Position.of(offset);
        if (!position.identity().equals(statements.identity())) {
            throw new IllegalArgumentException("The offset [" + offset.text()
                    + "] is of another store; begin from the start, with views that are as empty as they were then.");
        }
        if (position.ordinal() > highest(statements)) {
            throw new IllegalArgumentException(
                    "The offset [" + offset.text()
                            + "] is ahead of the store, which must have been restored from an older copy; begin from the start.");
        }
        return position.ordinal();
    }
}
