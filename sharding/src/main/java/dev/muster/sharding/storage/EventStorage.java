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
 * Keeps an entity's events, and now and then a snapshot, through a {@link JournalActor}: Pekko's journal talks to actors only. That actor replays
 * into the behavior before the entity comes into memory; from then on only the activation uses the behavior.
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
    /** Where snapshots of the present form are. */
    private SnapshotSlot slot = SnapshotSlot.FIRST;
    /** Whether the other place has some. */
    private boolean hasForeignSnapshots;
    /** Up to which sequence number this instance has had events deleted. */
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

    /** The entity's name, for people. */
    String label() {
        return entity.label();
    }

    /** Under which name the journal has its events. */
    String persistenceId() {
        return TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    /** Under which name the snapshot store has those of the present form. */
    String ownSnapshotId() {
        return snapshotIdFor(slot);
    }

    /** The same for those of another. */
    String foreignSnapshotId() {
        return snapshotIdFor(slot.other());
    }

    /** Under which names the snapshot store has snapshots of the entity: all of them go when it is erased. */
    List<String> snapshotIds() {
        return List.of(ownSnapshotId(), foreignSnapshotId());
    }

    /** Under which name the snapshot store has those of a place. */
    String snapshotIdFor(SnapshotSlot snapshotSlot) {
        return snapshotSlot.snapshotIdOf(type.protocol().name(), entity.entityId());
    }

    /** Whether snapshots of the present form are in the second place only, though no other release needs the first. */
    boolean shouldReturnToFirstSlot() {
        return slot != SnapshotSlot.FIRST && !type.rollout().isInProgress();
    }

    /** Once no other release serves, new snapshots go where every release looks. */
    void returnToFirstSlotIfPossible() {
        if (shouldReturnToFirstSlot()) {
            slot = SnapshotSlot.FIRST;
            hasForeignSnapshots = true;
        }
    }

    /** The place whose snapshots have that name. */
    SnapshotSlot slotOf(String snapshotId) {
        return snapshotId.equals(persistenceId()) ? SnapshotSlot.FIRST : SnapshotSlot.SECOND;
    }

    /** What snapshots of the present form carry. */
    String schemaMarker() {
        return type.protocol().snapshotSchema().fingerprint();
    }

    /** The state as a snapshot; null if it cannot be stored. */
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

    /** After how many events the state is stored. */
    int snapshotEvery() {
        return type.snapshots().every();
    }

    /** The journal actor has chosen a snapshot. */
    void onRecoveryPlanned(RecoveryPlan plan) {
        slot = plan.slot();
        hasForeignSnapshots = plan.hasForeignSnapshots();
    }

    /** The behavior has what is stored. */
    void onRecovered(SnapshotInterval replayed) {
        sinceSnapshot = replayed;
        report(Result.SUCCEEDED, null);
    }

    /** Whether to delete snapshots of other forms, now that there is one of the present form. While two releases serve, the other one needs them. */
    boolean claimForeignSnapshotDeletion() {
        boolean shouldDelete = hasForeignSnapshots && !type.rollout().isInProgress();
        hasForeignSnapshots &= !shouldDelete;
        return shouldDelete;
    }

    /**
     * Up to which sequence number events are to be deleted, now that a snapshot has made those up to {@code deletableTo} dispensable; 0 for none. The more events are
     * kept, the longer a journal may take to find the first of them, so they are deleted in steps of a tenth of the number kept. While two releases
     * serve all stay, as the other one may have to make its state of them.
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

    /** The actor has started; whether it is still wanted. */
    boolean attachJournalActor(ActorRef actor) {
        journalActor = actor;
        return !isClosed;
    }

    /** Tells the entity what came of its read or write. */
    void report(Result result, @Nullable Throwable cause) {
        endRecovery();
        entity.tell(new Report(this, result, cause));
    }

    /** Ends a recovery that would hold the shard up. Where the entity lives next, it goes on from the last snapshot. */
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
