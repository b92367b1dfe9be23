package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Holds the tombstone of an event-sourced entity beside its own journal, which the store's erasure empties. Only the last
 * entry counts. An instance serves one fence, and one operation at a time.
 */
public final class TombstoneJournal {
    private static final String ID_PREFIX = "$tombstone|";

    private final JournalSession journal;
    private volatile long lastSequenceNr;
    private volatile boolean isEmpty = true;

    TombstoneJournal(SystemStore store, String persistenceId) {
        this.journal = store.openJournal(idOf(persistenceId));
    }

    /** Returns the persistence id of an entity's tombstone journal. */
    public static String idOf(String persistenceId) {
        return ID_PREFIX + persistenceId;
    }

    /** Returns the persistence id of the entity that a tombstone journal belongs to, and any other id unchanged. */
    public static String ownerIdOf(String persistenceId) {
        return persistenceId.startsWith(ID_PREFIX) ? persistenceId.substring(ID_PREFIX.length()) : persistenceId;
    }

    /**
     * Returns whether an entry belongs to the erasure that has emptied the entity's journal. A plugin need not advance
     * that journal's highest number to the end of the generation.
     */
    static boolean isCurrent(DeliveryRecord entry, long highestSequenceNr) {
        long erasedAtNr = EntityGenerations.readErasure(entry);
        return erasedAtNr == highestSequenceNr || erasedAtNr == EntityGenerations.generationEnd(highestSequenceNr);
    }

    /** Acquires the fence, and returns the last entry, or null if there is none. */
    CompletableFuture<@Nullable StoredDeliveryState> acquire() {
        AtomicReference<@Nullable StoredDeliveryState> last = new AtomicReference<>();
        return journal.replay(1, entry -> last.set((StoredDeliveryState) entry.payload()))
                .thenApply(highestSequenceNr -> {
                    lastSequenceNr = highestSequenceNr;
                    isEmpty = last.get() == null;
                    return last.get();
                });
    }

    boolean isEmpty() {
        return isEmpty;
    }

    /** Stores a record for the erasure at a sequence number, and deletes the earlier ones with their answered messages. */
    CompletableFuture<?> replace(DeliveryRecord record, long erasedAtNr) {
        boolean hasEarlier = !isEmpty;
        long earlierNr = lastSequenceNr;
        lastSequenceNr = earlierNr + 1;
        isEmpty = false;
        CompletableFuture<?> appended = journal.append(
                earlierNr + 1, List.of(new StoredDeliveryState(EntityGenerations.addErasureTo(record, erasedAtNr))));
        return hasEarlier
                ? appended.thenCompose(done -> journal.deleteTo(EntityGenerations.adjustDeletionLimit(earlierNr)))
                : appended;
    }

    /** Deletes all entries. The end of a generation lets the store recognize that nothing is left. */
    CompletableFuture<?> clear() {
        if (isEmpty) {
            return CompletableFuture.completedFuture(true);
        }
        long endNr = EntityGenerations.generationEnd(lastSequenceNr);
        return journal.deleteTo(endNr).thenRun(() -> {
            lastSequenceNr = endNr;
            isEmpty = true;
        });
    }

    void close() {
        journal.close();
    }
}
