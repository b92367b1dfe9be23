package dev.muster.persistence.cassandra.index;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The index by which readers of a whole entity type find events: which entities have stored something in which second.
 * {@link IndexWriter} writes it and {@link Follower} reads it. A reader closes a second before it relies on what it
 * finds there, and a writer whose second was closed too early writes its entry again in a later one. So the clocks of
 * nodes may differ. ADR 15 has the argument in full.
 */
public interface EventIndex {
    /** An entry: events that one entity stored together, and the second under which they are listed. */
    record Told(long second, String persistenceId, long first, long last) {
        /** The order within a second. */
        public static final Comparator<Told> ORDER =
                Comparator.comparing(Told::persistenceId).thenComparing(Told::first);

        public boolean isBefore(LogPlace place) {
            return second == place.second() && persistenceId.compareTo(place.persistenceId()) < 0;
        }

        public EventOffset offset(UUID store, long sequenceNr) {
            return new LogPlace(store, second, persistenceId, sequenceNr).offset();
        }

        public String type() {
            return typeOf(persistenceId);
        }
    }

    /** A second that has entries, or the one to go on from if there are none before it. */
    record Second(boolean isFilled, long second) {}

    /** Whether events of this id are indexed: only those of entities, whose ids name their type. */
    static boolean isOf(String persistenceId) {
        return persistenceId.indexOf('|') > 0;
    }

    /** The type in the id of an entity. */
    static String typeOf(String persistenceId) {
        return persistenceId.substring(0, persistenceId.indexOf('|'));
    }

    /** Adds an entry; done when all readers that come now will find it. */
    CompletableFuture<Boolean> tell(Told told);

    /**
     * Adds an entry for a write that has probably been indexed before. An index may use the time of that write to
     * recognize the entry as a duplicate.
     */
    default CompletableFuture<Boolean> tellAgain(Told told, long storedMillis) {
        return tell(told);
    }

    /** The last second of a type that is closed. */
    CompletableFuture<Long> closed(String type);

    /** Closes the seconds of a type up to one; done when everybody who asks now will learn of it. */
    CompletableFuture<Boolean> close(String type, long second);

    /** The first second with entries, within one day at most. */
    CompletableFuture<Second> nextSecond(String type, long from, long to);

    /** All entries of a second, in order. */
    CompletableFuture<List<Told>> in(String type, long second, Slices slices);
}
