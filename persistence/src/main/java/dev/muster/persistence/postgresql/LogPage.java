package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import java.time.Instant;
import java.util.List;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * The entries of the event log up to the place {@code end}, in their stored form.
 *
 * @param next the same place as an offset
 */
record LogPage(List<Entry> entries, LogOffset end, EventOffset next) {
    /**
     * An event, a gap or an erasure.
     *
     * @param stored has no body unless it is an event
     * @param erasedTo the erasure that replaces the entry for a reader that asks for erasures; 0 if that reader gets
     *     nothing, because the erasure has an entry of its own; and null if all readers get the same
     */
    record Entry(EntityEvent<byte[]> stored, @Nullable Long erasedTo) {
        private boolean isIn(Selection selection) {
            long hiddenIfErasedTo = selection.includesErasures() ? 0 : stored.sequenceNr();
            return (erasedTo == null || erasedTo != hiddenIfErasedTo)
                    && LogQuery.selects(selection, Slices.of(stored.persistenceId()));
        }

        private EntityEvent<Object> decode(Selection selection, Serialization serialization) {
            if (erasedTo != null && selection.includesErasures()) {
                return toItem(erasedTo, stored.storedAt(), ConsumerLog.Erasure.INSTANCE);
            }
            if (stored.isGap()) {
                return stored.map(body -> body);
            }
            try {
                RowFormat.EventBody body = RowFormat.decodeEvent(stored.event());
                return toItem(
                        stored.sequenceNr(),
                        Instant.ofEpochMilli(body.timestampMillis()),
                        body.payload().deserializeRequired(serialization));
            } catch (Exception | LinkageError | StackOverflowError undecodable) {
                return stored.map(body -> new ConsumerLog.Undecodable(undecodable));
            }
        }

        private EntityEvent<Object> toItem(long sequenceNr, Instant storedAt, Object payload) {
            return new EntityEvent<>(stored.persistenceId(), sequenceNr, storedAt, stored.offset(), payload);
        }
    }

    /** Returns the part of this page that one reader gets. */
    LogPage select(Selection selection) {
        return new LogPage(
                entries.stream().filter(entry -> entry.isIn(selection)).toList(), end, next);
    }

    /** Returns one reader's items. This runs deserializers, which must stay off the connections' threads. */
    List<EntityEvent<Object>> decode(Selection selection, Serialization serialization) {
        return entries.stream()
                .filter(entry -> entry.isIn(selection))
                .map(entry -> entry.decode(selection, serialization))
                .toList();
    }

    /** Returns whether this page has stopped at one of its limits before it had read a position completely. */
    boolean endsBefore(long position) {
        return end.position() < position || !end.equals(LogOffset.afterRow(end.position(), end.mark()));
    }
}
