package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads the stored delivery state of an event-sourced entity without its class and without taking its journal fence.
 * The entity may therefore be active on another node, or of a type that this release does not have.
 */
public final class DeliveryStateReader {
    private static final int MAX_ATTEMPTS = 3;

    private final List<DeliveryRecord> parts = new ArrayList<>();
    private long readTo;
    private boolean hasGap;

    private DeliveryStateReader() {}

    /**
     * Returns the parts of the delivery state in the order in which they must be applied.
     *
     * @param snapshots returns the newest snapshot that is stored under an ID
     * @param journals returns the journal of a persistence id
     */
    public static List<DeliveryRecord> read(
            String typeName,
            String entityId,
            Function<String, Optional<SelectedSnapshot>> snapshots,
            Function<String, StateRebuilder.EventSource> journals) {
        String persistenceId = TypeStorage.persistenceIdOf(typeName, entityId);
        for (int attempt = 1; ; attempt++) {
            DeliveryStateReader reader = new DeliveryStateReader();
            Arrays.stream(SnapshotSlot.values())
                    .flatMap(slot -> snapshots.apply(slot.snapshotIdOf(typeName, entityId)).stream())
                    .max(Comparator.comparingLong(
                            snapshot -> snapshot.metadata().sequenceNr()))
                    .ifPresent(reader::startFromSnapshot);
            long highestNr = journals.apply(persistenceId).replay(reader.readTo + 1, reader::onJournalEntry);
            reader.skipTo(highestNr);
            if (highestNr > reader.readTo) {
                journals.apply(TombstoneJournal.idOf(persistenceId))
                        .replay(1, entry -> reader.onTombstone(entry, highestNr));
            }
            // A gap means that the owner has just deleted events in favor of a newer snapshot.
            if (!reader.hasGap || attempt == MAX_ATTEMPTS) {
                return reader.parts;
            }
        }
    }

    private void startFromSnapshot(SelectedSnapshot snapshot) {
        readTo = snapshot.metadata().sequenceNr();
        if (snapshot.snapshot() instanceof StoredState stored) {
            parts.add(stored.deliveryState());
        }
    }

    private void onJournalEntry(PersistentRepr stored) {
        skipTo(stored.sequenceNr() - 1);
        if (ErasureEntries.isErasure(stored.payload())) {
            parts.clear();
        }
        if (stored.payload() instanceof StoredDeliveryState deliveryState) {
            parts.add(deliveryState.part());
        }
        readTo = stored.sequenceNr();
    }

    private void onTombstone(PersistentRepr stored, long highestNr) {
        if (stored.payload() instanceof StoredDeliveryState tombstone
                && TombstoneJournal.isCurrent(tombstone.part(), highestNr)) {
            parts.clear();
            parts.add(tombstone.part());
        }
    }

    private void skipTo(long sequenceNr) {
        if (EntityGenerations.hasGenerationEnded(readTo, sequenceNr)) {
            parts.clear();
            hasGap = false;
        } else if (sequenceNr > readTo) {
            hasGap = true;
        }
    }
}
