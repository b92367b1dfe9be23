package dev.muster.persistence.postgresql;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A place in the event log: after the entry {@code (key, sequenceNr)} of the row at {@code position}. Its text is these
 * numbers, the row's mark and the store's identity, as in {@code 4711.17.3.90210@<uuid>}.
 *
 * @param mark the mark of the row, which differs if the position was assigned again, or 0 if it is unknown
 */
record LogOffset(long position, long key, long sequenceNr, long mark) {
    private static final Pattern OWN_FORMAT =
            Pattern.compile("([0-9]{1,18})\\.([0-9]{1,18})\\.([0-9]{1,19})\\.([0-9]{1,18})@([0-9a-f-]{36})");
    private static final Pattern SQLITE_FORMAT = Pattern.compile("([0-9]{1,18})@([0-9a-f]{32})");

    /** Above the key of every entity. */
    private static final long END_OF_ROW = 999_999_999_999_999_999L;

    /** Returns the place after all entries of a row. */
    static LogOffset afterRow(long position, long mark) {
        return new LogOffset(position, END_OF_ROW, 0, mark);
    }

    /**
     * Parses an offset of this store, or of the SQLite store that was copied into it.
     *
     * @throws IllegalArgumentException if it is malformed or belongs to another store
     */
    static LogOffset parse(EventOffset offset, PostgresqlSchema.StoreRow store) {
        if (offset.equals(EventOffset.START)) {
            return afterRow(0, 0);
        }
        Matcher own = OWN_FORMAT.matcher(offset.text());
        Matcher imported = SQLITE_FORMAT.matcher(offset.text());
        if (own.matches() && own.group(5).equals(store.identity())) {
            return new LogOffset(
                    Long.parseLong(own.group(1)),
                    Long.parseLong(own.group(2)),
                    Long.parseLong(own.group(3)),
                    Long.parseLong(own.group(4)));
        }
        if (imported.matches() && imported.group(2).equals(store.importedFrom())) {
            long ordinal = Long.parseLong(imported.group(1));
            if (ordinal > store.importedTo()) {
                throw aheadOfStore(offset);
            }
            return afterRow(ordinal, 0);
        }
        throw new IllegalArgumentException(
                own.matches() || imported.matches()
                        ? "The offset [" + offset.text()
                                + "] belongs to another store. If another cluster runs a SQL consumer with this name on the same database, rename this one. Otherwise reset the projections and read from the start."
                        : "[" + offset.text() + "] is not a valid offset of a PostgreSQL store.");
    }

    static IllegalArgumentException aheadOfStore(EventOffset offset) {
        return new IllegalArgumentException(
                "The offset [" + offset.text()
                        + "] is ahead of the store, which must have been restored from an older copy or failed over to an outdated replica. Read from the start.");
    }

    EventOffset toEventOffset(PostgresqlSchema.StoreRow store) {
        return new EventOffset(position + "." + key + "." + sequenceNr + "." + mark + "@" + store.identity());
    }
}
