package dev.muster.persistence.direct;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.SerializedWrites;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import dev.muster.persistence.store.Store;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Does for a caller that holds an {@link EntityJournal} what the plugins do for a persistent actor: serialization,
 * metrics, and the reporting of lost writes. Thread safe.
 */
public final class DirectAccess {
    private final Store store;
    private final Snapshots snapshots;
    private final Serialization serialization;
    private final JournalMetrics metrics;
    private final LostWriteRegistry lostWrites;

    public DirectAccess(ActorSystem system, Store store) {
        this.store = store;
        this.snapshots = store.snapshots();
        this.serialization = SerializationExtension.get(system);
        this.metrics = JournalMetrics.of(system);
        this.lostWrites = LostWriteRegistry.of(system);
    }

    /** Returns a journal that counts as a writer until {@link #onClosed} is called. */
    public EntityJournal open(String persistenceId) {
        metrics.countWriters(1);
        return store.journalOf(persistenceId);
    }

    public void onClosed() {
        metrics.countWriters(-1);
    }

    public CompletableFuture<EntityJournal.Contents> acquireFence(
            EntityJournal journal, String persistenceId, String otherSnapshotId) {
        return lostWrites.recoverIfIntact(
                persistenceId, () -> journal.acquireFenceAndLookForSnapshots(otherSnapshotId));
    }

    /** Serializes an event. Propagates any exception from the serializer, and counts it as a rejected write. */
    public SerializedEvent serialize(PersistentRepr event) {
        try {
            return new SerializedEvent(
                    event, SerializedValue.serialize(serialization, event.payload()), SerializedValue.ABSENT);
        } catch (Exception unserializable) {
            metrics.countRejected();
            throw unserializable;
        }
    }

    public CompletableFuture<?> append(EntityJournal journal, List<SerializedEvent> events) {
        return SerializedWrites.recordMetrics(
                metrics, lostWrites.reportLossOnFailure(journal.append(events)), events.size());
    }

    public CompletableFuture<?> deleteTo(EntityJournal journal, long sequenceNr) {
        return SerializedWrites.recordMetrics(metrics, lostWrites.reportLossOnFailure(journal.deleteTo(sequenceNr)), 0);
    }

    public CompletableFuture<Optional<SelectedSnapshot>> loadSnapshot(String snapshotId) {
        return snapshots.loadNewest(snapshotId, SnapshotSelectionCriteria.latest());
    }

    public CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
        try {
            return snapshots.save(
                    new SnapshotMetadata(metadata.persistenceId(), metadata.sequenceNr(), System.currentTimeMillis()),
                    SerializedValue.serialize(serialization, snapshot),
                    SerializedValue.serializeMetadata(serialization, metadata.metadata()));
        } catch (Exception unserializable) { // Pekko throws checked exceptions that it does not declare.
            return CompletableFuture.failedFuture(unserializable);
        }
    }

    public CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr) {
        return snapshots.delete(snapshotId, SnapshotSelectionCriteria.create(toSequenceNr, Long.MAX_VALUE));
    }
}
