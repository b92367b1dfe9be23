package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader.EventPage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The stored events that follow the offset of a share, as far as a scan of the event log has found them. Immutable.
 *
 * @param scannedTo the offset of the log from which the scan continues
 * @param isComplete whether the scan has reached the end of the log
 */
record UnreadEvents(Map<String, Range> byPersistenceId, EventOffset scannedTo, boolean isComplete) {
    static final int MAX_ENTITIES = 10_000;

    /** The sequence numbers of an entity's first and last unread event. */
    record Range(long first, long last) {
        Range span(Range other) {
            return new Range(Math.min(first, other.first), Math.max(last, other.last));
        }
    }

    static UnreadEvents after(EventOffset logOffset) {
        return new UnreadEvents(Map.of(), logOffset, false);
    }

    /** Returns these events together with those on the next pages of the log, which it reads while there is time. */
    UnreadEvents scan(Function<EventOffset, EventPage> log, Predicate<String> isInShare, BooleanSupplier hasTime) {
        Map<String, Range> found = new HashMap<>(byPersistenceId);
        EventOffset next = scannedTo;
        boolean hasMore = true;
        while (hasMore && found.size() < MAX_ENTITIES && hasTime.getAsBoolean()) {
            EventPage page = log.apply(next);
            for (EntityEvent<Object> event : page.events()) {
                if (isInShare.test(event.persistenceId())) {
                    found.merge(event.persistenceId(), new Range(event.sequenceNr(), event.sequenceNr()), Range::span);
                }
            }
            next = page.next();
            hasMore = page.hasMore();
        }
        return new UnreadEvents(found, next, !hasMore);
    }

    /** Returns whether an entity may have an unread event with a number above {@code afterNr}, up to {@code toNr}. */
    boolean mayInclude(String persistenceId, long afterNr, long toNr) {
        Range range = byPersistenceId.get(persistenceId);
        return !isComplete || (range != null && range.first() <= toNr && range.last() > afterNr);
    }

    /**
     * Returns whether the share has handled all that an earlier scan has found. Unlike an empty backlog, that also
     * happens under steady load.
     *
     * @param lastHandledNr covers the duplicates that a reader drops without moving its offset
     */
    boolean isPast(UnreadEvents earlier, ToLongFunction<String> lastHandledNr) {
        return isComplete
                && earlier.isComplete
                && earlier.byPersistenceId.entrySet().stream()
                        .noneMatch(entity -> mayInclude(
                                entity.getKey(),
                                lastHandledNr.applyAsLong(entity.getKey()),
                                entity.getValue().last()));
    }
}
