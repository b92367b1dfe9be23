package dev.muster.sharding.bridge;

import dev.muster.sharding.delivery.DeliveryEntry;
import dev.muster.sharding.delivery.WakeupEntries;
import dev.muster.sharding.delivery.WakeupScheduleActor;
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
public final class UndeliveredMessages {
    /** Blocking reads that take no fence. */
    public interface StoreAccess {
        Optional<SelectedSnapshot> snapshot(String persistenceId);

        /** Passes on the payloads of the journal entries above a sequence number. */
        void replayAfter(String persistenceId, long sequenceNr, Consumer<Object> payloadConsumer);

        Optional<Object> state(String persistenceId);
    }

    private UndeliveredMessages() {}

    /** Returns the ids with this prefix of all forwarders in a shard that may have undelivered messages. */
    public static Set<String> findCandidateForwarders(StoreAccess storeAccess, int shard, String idPrefix) {
        String scheduleId = WakeupScheduleActor.persistenceId(Forwarder.TYPE_NAME, shard);
        Set<String> ids = new TreeSet<>();
        Consumer<Object> collectIds = stored -> ((WakeupEntries) stored)
                .entries().stream()
                        .map(WakeupEntries.Entry::entityId)
                        .filter(id -> id.startsWith(idPrefix))
                        .forEach(ids::add);
        storeAccess.snapshot(scheduleId).ifPresent(first -> {
            collectIds.accept(first.snapshot());
            storeAccess.replayAfter(scheduleId, first.metadata().sequenceNr(), collectIds);
            // A newer snapshot may have replaced entries before they were replayed.
            storeAccess.snapshot(scheduleId).ifPresent(latest -> collectIds.accept(latest.snapshot()));
        });
        return ids;
    }

    /** Returns the receiver of each message of a forwarder whose answer is not stored yet. */
    public static List<String> findPendingReceivers(StoreAccess storeAccess, String forwarderId) {
        return storeAccess.state(TypeStorage.persistenceIdOf(Forwarder.TYPE_NAME, forwarderId)).stream()
                .flatMap(stored -> ((StoredState) stored).deliveryState().entries().stream())
                .filter(DeliveryEntry.OutgoingMessage.class::isInstance)
                .map(entry -> ((DeliveryEntry.OutgoingMessage) entry).to().toString())
                .toList();
    }
}
