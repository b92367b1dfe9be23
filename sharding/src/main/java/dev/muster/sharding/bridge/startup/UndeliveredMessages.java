package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.sharding.bridge.Forwarder;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds the messages that {@link Forwarder}s have stored but not yet delivered.
 *
 * <p>An entity registers in the wake-up schedule of its shard before it stores a message, and stays there until the
 * reply is stored. The schedules therefore list every forwarder with a pending message, regardless of which node or
 * release wrote it and whether the forwarder is active. This class reads only the store, so it activates no entity.
 */
public final class UndeliveredMessages {
    private UndeliveredMessages() {}

    /** Returns the ids with this prefix of all forwarders in a shard that may have undelivered messages. */
    public static Set<String> findCandidateForwarders(StoreView store, int shard, String idPrefix) {
        String scheduleId = WakeupScheduleActor.persistenceId(Forwarder.TYPE_NAME, shard);
        Set<String> ids = new TreeSet<>();
        Consumer<Object> collectIds = stored -> ((WakeupEntries) stored)
                .entries().stream()
                        .map(WakeupEntries.Entry::entityId)
                        .filter(id -> id.startsWith(idPrefix))
                        .forEach(ids::add);
        store.readLatestSnapshot(scheduleId).ifPresent(first -> {
            collectIds.accept(first.snapshot());
            store.replay(
                    scheduleId,
                    first.metadata().sequenceNr() + 1,
                    Long.MAX_VALUE,
                    entry -> collectIds.accept(entry.payload()));
            // Read the snapshot again, because a newer one may have replaced journal entries before they were replayed.
            store.readLatestSnapshot(scheduleId).ifPresent(latest -> collectIds.accept(latest.snapshot()));
        });
        return ids;
    }

    /** Returns the receiver of each of a forwarder's messages whose reply has not been stored yet. */
    public static List<String> findPendingReceivers(StoreView store, String forwarderId) {
        return store.readState(TypeStorage.persistenceIdOf(Forwarder.TYPE_NAME, forwarderId)).stream()
                .flatMap(stored -> ((StoredState) stored).deliveryState().entries().stream())
                .filter(DeliveryEntry.OutgoingMessage.class::isInstance)
                .map(entry -> ((DeliveryEntry.OutgoingMessage) entry).to().toString())
                .toList();
    }
}
