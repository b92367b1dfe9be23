package dev.muster.sharding.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.DeliveryRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.PoisonPill;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores an event-sourced entity's events and periodic snapshots. It uses a {@link JournalActor}, because Pekko's
 * journal communicates only with actors. That actor replays events into the behavior before the entity becomes active;
 * from then on only the activation uses the behavior.
 */
final class EventStorage implements EntityStorage {
    private static final Logger LOG = OneLineLogger.of(EventStorage.class);

    private final Client entity;
    private final TypeStorage type;
    private final ActorRef ownerActor;
    private volatile @Nullable ActorRef journalActor;
    private volatile boolean isClosed;
    private volatile @Nullable EventRecovery recovery;
    /** Set by the journal actor after replay, and counted by the activation from then on. */
    private SnapshotInterval sinceSnapshot = new SnapshotInterval();
    /** The slot that holds the snapshots with the current state schema. */
    private SnapshotSlot slot = SnapshotSlot.FIRST;
    /** Whether the other slot holds snapshots, which have another release's schema. */
    private boolean hasForeignSnapshots;
    /** The sequence number up to which this instance has requested the deletion of events. */
    private long deletedUpTo;

    EventStorage(Client entity, TypeStorage type, ActorRef ownerActor) {
        this.entity = entity;
        this.type = type;
        this.ownerActor = ownerActor;
    }

    Client entity() {
        return entity;
    }

    @Override
    public String displayName() {
        return "the journal";
    }

    @Override
    public void recover(Instance instance) {
        EventRecovery newRecovery = new EventRecovery(this, type, instance, ownerActor);
        recovery = newRecovery;
        newRecovery.start();
    }

    @Override
    public EncodedWrite persist(List<Object> events, Supplier<DeliveryRecord> deliveryChanges) {
        List<Envelope> stored = new ArrayList<>(events.size() + 1);
        int bytes = 0;
        for (Object event : events) {
            EncodedValue encoded = type.rollout().encodeEvent(type.protocol(), event);
            bytes += encoded.cbor().size();
            stored.add(new StoredEvent(type.protocol().name(), encoded));
        }
        DeliveryRecord changes = deliveryChanges.get();
        if (!changes.isEmpty()) {
            stored.add(new StoredDeliveryState(changes));
        }
        return new EncodedWrite(bytes, () -> {
            stored.forEach(sinceSnapshot::count);
            tellJournalActor(new JournalActor.Write(stored));
        });
    }

    @Override
    public void afterCommit(Instance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (!sinceSnapshot.isSnapshotDue(snapshotEvery(), tracker == null ? 0 : tracker.size())) {
            return;
        }
        sinceSnapshot.reset();
        StoredState snapshot = encodeSnapshot(instance);
        if (snapshot != null) {
            tellJournalActor(snapshot);
        }
    }

    @Override
    public void abortLongRecovery() {
        EventRecovery current = recovery;
        if (current != null) {
            current.abortIfLongReplay();
        }
    }

    @Override
    public void erase() {
        tellJournalActor(JournalActor.Erase.INSTANCE);
    }

    @Override
    public void close() {
        isClosed = true;
        tellJournalActor(JournalActor.Close.INSTANCE);
        endRecovery();
    }

    /** Returns the entity's type and ID, for log messages. */
    String label() {
        return entity.label();
    }

    String persistenceId() {
        return TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    /** Returns the ID in the snapshot store for snapshots with the current schema. */
    String ownSnapshotId() {
        return snapshotIdFor(slot);
    }

    /** Returns the ID in the snapshot store for snapshots with another release's schema. */
    String foreignSnapshotId() {
        return snapshotIdFor(slot.other());
    }

    /** Returns all of the entity's IDs in the snapshot store. An erasure deletes the snapshots under each. */
    List<String> snapshotIds() {
        return List.of(ownSnapshotId(), foreignSnapshotId());
    }

    String snapshotIdFor(SnapshotSlot snapshotSlot) {
        return snapshotSlot.snapshotIdOf(type.protocol().name(), entity.entityId());
    }

    /** Returns whether snapshots go to the second slot although no other release needs the first one anymore. */
    boolean shouldReturnToFirstSlot() {
        return slot != SnapshotSlot.FIRST && !type.rollout().isInProgress();
    }

    /** Switches new snapshots to the first slot, which every release reads, once no other release is running. */
    void returnToFirstSlotIfPossible() {
        if (shouldReturnToFirstSlot()) {
            slot = SnapshotSlot.FIRST;
            hasForeignSnapshots = true;
        }
    }

    SnapshotSlot slotOf(String snapshotId) {
        return snapshotId.equals(persistenceId()) ? SnapshotSlot.FIRST : SnapshotSlot.SECOND;
    }

    /** Returns the marker that identifies the current state schema in a snapshot's metadata. */
    String schemaMarker() {
        return type.protocol().snapshotSchema().fingerprint();
    }

    /** Encodes the state and the delivery state as a snapshot. Logs a warning and returns null if encoding fails. */
    @Nullable
    StoredState encodeSnapshot(Instance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        try {
            return new StoredState(
                    type.protocol().encodeState(instance.behavior().state()),
                    tracker == null ? DeliveryRecord.EMPTY : tracker.snapshot());
        } catch (Throwable unserializable) { // The accessors of a record are user code.
            LOG.warn(
                    "[{}] failed to encode a snapshot and continues without it: [{}]",
                    entity.label(),
                    unserializable.getMessage());
            return null;
        }
    }

    /** Returns the number of events between snapshots. */
    int snapshotEvery() {
        return type.snapshots().every();
    }

    /** Adopts the snapshot slot that recovery has chosen. */
    void onRecoveryPlanned(RecoveryPlan plan) {
        slot = plan.slot();
        hasForeignSnapshots = plan.hasForeignSnapshots();
    }

    /** Reports to the entity that its state has been recovered. */
    void onRecovered(SnapshotInterval replayed) {
        sinceSnapshot = replayed;
        report(Result.SUCCEEDED, null);
    }

    /**
     * Returns true, once, if the snapshots with other schemas should be deleted now that one with the current schema
     * exists. They are kept during a rollout, because the other release needs them.
     */
    boolean claimForeignSnapshotDeletion() {
        boolean shouldDelete = hasForeignSnapshots && !type.rollout().isInProgress();
        hasForeignSnapshots &= !shouldDelete;
        return shouldDelete;
    }

    /**
     * Returns the sequence number up to which the caller should now delete events, or 0 for none, given that a snapshot
     * has made those up to {@code deletableTo} unnecessary. The more events are kept, the longer a journal may take to
     * find the first of them, so they are deleted in batches of a tenth of the number kept. Nothing is deleted during a
     * rollout, because the other release may have to rebuild its state from the events.
     */
    long claimEventDeletion(long deletableTo) {
        long keptEvents = type.snapshots().keptEvents();
        long to = EntityGenerations.adjustDeletionLimit(deletableTo);
        if (to <= 0 || to - deletedUpTo < keptEvents / 10 || type.rollout().isInProgress()) {
            return 0;
        }
        deletedUpTo = to;
        return to;
    }

    /**
     * Registers the journal actor that has started. Returns false if this storage is already closed, in which case the
     * actor must stop.
     */
    boolean attachJournalActor(ActorRef actor) {
        journalActor = actor;
        return !isClosed;
    }

    /** Sends the result of a read or a write to the entity. */
    void report(Result result, @Nullable Throwable cause) {
        endRecovery();
        entity.tell(new Report(this, result, cause));
    }

    /** Aborts a recovery that would delay a shard hand-off. The next owner continues from the last snapshot. */
    void abortRecovery() {
        report(
                Result.FAILED,
                new IllegalStateException("recovery was aborted because the entity is moving to another node"));
        ActorRef actor = journalActor;
        if (actor != null) {
            actor.tell(PoisonPill.getInstance(), ActorRef.noSender());
        }
    }

    private void endRecovery() {
        EventRecovery ended = recovery;
        if (ended != null) {
            recovery = null;
            ended.end();
        }
    }

    private void tellJournalActor(Object message) {
        ActorRef actor = journalActor;
        if (actor != null) {
            actor.tell(message, ActorRef.noSender());
        }
    }
}
