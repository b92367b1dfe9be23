package dev.muster.sharding.bridge;

import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.delivery.AgendaEntries;
import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.storage.TypeStorage;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Finds the messages that {@link Forwarder}s have stored and not delivered yet.
 *
 * <p>An entity enters the wake-up schedule of its shard before it stores a message, and stays there until the answer is
 * stored. The schedules therefore list every forwarder with a message, whichever node or release has written it and
 * whether or not it is in memory. Only the store is read, so no entity is activated.
 */
public final class UndeliveredLetters {
    /** Blocking reads that take no fence. */
    public interface Store {
        Optional<SelectedSnapshot> snapshot(String persistenceId);

        /** Passes on the payloads of the journal entries above a sequence number. */
        void replayAfter(String persistenceId, long sequenceNr, Consumer<Object> into);

        Optional<Object> state(String persistenceId);
    }

    private UndeliveredLetters() {}

    /** Returns the ids with this prefix of all forwarders in a shard that may have undelivered messages. */
    public static Set<String> candidates(Store store, int shard, String idPrefix) {
        String scheduleId = AgendaActor.persistenceId(Forwarder.TYPE_NAME, shard);
        Set<String> ids = new TreeSet<>();
        Consumer<Object> collect = stored -> ((AgendaEntries) stored)
                .entries().stream()
                        .map(AgendaEntries.Entry::entityId)
                        .filter(id -> id.startsWith(idPrefix))
                        .forEach(ids::add);
        store.snapshot(scheduleId).ifPresent(first -> {
            collect.accept(first.snapshot());
            store.replayAfter(scheduleId, first.metadata().sequenceNr(), collect);
            // A newer snapshot may have replaced entries before they were replayed.
            store.snapshot(scheduleId).ifPresent(latest -> collect.accept(latest.snapshot()));
        });
        return ids;
    }

    /** Returns the receiver of each message of a forwarder whose answer is not stored yet. */
    public static List<String> receivers(Store store, String forwarderId) {
        return store.state(TypeStorage.persistenceIdOf(Forwarder.TYPE_NAME, forwarderId)).stream()
                .flatMap(stored -> ((StoredState) stored).ledger().entries().stream())
                .filter(LedgerEntry.Outgoing.class::isInstance)
                .map(entry -> ((LedgerEntry.Outgoing) entry).to().toString())
                .toList();
    }
}
