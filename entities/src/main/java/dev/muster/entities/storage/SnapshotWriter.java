package dev.muster.entities.storage;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.storage.RecoveryPlan.Candidate;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.membership.log.OneLineLogger;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Saves an entity's snapshots, and deletes the snapshots and events that they replace. Not thread safe. */
final class SnapshotWriter {
    private static final Logger LOG = OneLineLogger.of(SnapshotWriter.class);

    private final EventStorage storage;
    private final SnapshotInterval sinceSnapshot = new SnapshotInterval();

    /** Null until recovery has chosen where to start. */
    private @Nullable EventCounter eventCounter;

    /** The slot that holds the snapshots with the current state schema and code. */
    private SnapshotSlot slot = SnapshotSlot.FIRST;

    /** Whether the other slot holds snapshots, which have another release's schema or code. */
    private boolean hasForeignSnapshots;

    /** The last snapshot that this instance has tried to save, since the current attempt to recover began. */
    private @Nullable SnapshotMetadata lastSnapshot;

    /** Deletes what that snapshot replaces. Null unless it was saved during the recovery that is still running. */
    private @Nullable Runnable deferredDeletion;

    /** The sequence number up to which this instance has requested the deletion of events. */
    private long deletedUpTo;

    private long erasedAtNr;

    /** The slots that hold a whole snapshot. */
    private final Set<SnapshotSlot> wholeSlots = EnumSet.noneOf(SnapshotSlot.class);

    /** Whether the snapshot in {@link #slot} has the current state schema. */
    private boolean isOwnSlot;

    SnapshotWriter(EventStorage storage) {
        this.storage = storage;
    }

    /** Returns the entity's IDs in the snapshot store, in the order of the slots. */
    List<String> snapshotIds() {
        return List.of(idOf(SnapshotSlot.FIRST), idOf(SnapshotSlot.SECOND));
    }

    /** Adopts the slot that recovery has chosen, and counts from the snapshot that it starts with. */
    void startFrom(RecoveryPlan plan, List<SelectedSnapshot> found) {
        Candidate start = plan.startSnapshot();
        slot = plan.slot();
        isOwnSlot = plan.isOwnSlot();
        wholeSlots.clear();
        for (SelectedSnapshot snapshot : found) {
            if (!TypeStorage.isPartial(snapshot)) {
                wholeSlots.add(snapshot.metadata().persistenceId().equals(idOf(slot)) ? slot : slot.other());
            }
        }
        hasForeignSnapshots = plan.hasForeignSnapshots();
        eventCounter = EventCounter.restore(
                keptEvents(), plan.replayAfterNr(), start == null ? DeliveryRecord.EMPTY : start.deliveryState());
        erasedAtNr = start == null ? 0 : EntityGenerations.readErasure(start.deliveryState());
        lastSnapshot = null;
        deferredDeletion = null;
        sinceSnapshot.reset();
    }

    /**
     * Returns the sequence number of the last erasure, or 0 if there was none or an earlier release saved the snapshot.
     */
    long erasedAtNr() {
        return erasedAtNr;
    }

    /** Starts counting anew, because the entity was erased at this sequence number. */
    void startGeneration(long sequenceNr) {
        eventCounter = new EventCounter(keptEvents(), sequenceNr);
        erasedAtNr = sequenceNr;
        wholeSlots.clear();
        sinceSnapshot.reset();
    }

    /** Counts an entry that was replayed or is being written. */
    void count(long sequenceNr, Envelope entry) {
        sinceSnapshot.count(entry);
        counter().add(sequenceNr, entry instanceof StoredEvent);
    }

    /**
     * Catches up after a recovery: saves a snapshot if one is due, replaces that of other code or belongs in the first
     * slot, and deletes those of another release if they are no longer needed.
     */
    void afterRecovery(EntityStorage.Instance instance, long sequenceNr, RecoveryPlan plan) {
        boolean isChangingSlot = shouldReturnToFirstSlot();
        boolean isOutdated = plan.hasOtherCode() && !plan.startsFromCurrentSnapshot() && sequenceNr > erasedAtNr;
        saveIfDue(
                instance,
                sequenceNr,
                isChangingSlot || isOutdated ? 0 : storage.type().snapshots().every(),
                0);
        if (plan.startsFromCurrentSnapshot() && !isChangingSlot) {
            deleteForeignSnapshots();
        }
        Runnable deletion = deferredDeletion;
        deferredDeletion = null;
        if (deletion != null) {
            deletion.run();
        }
    }

    /** Saves the instance's state under a sequence number if {@link SnapshotInterval#isSnapshotDue} says so. */
    void saveIfDue(EntityStorage.Instance instance, long sequenceNr, int everyEvents, int deliveryStateSize) {
        // A snapshot would hide an unfinished erasure from the recovery, or would outlast a tombstone.
        if (!sinceSnapshot.isSnapshotDue(everyEvents, deliveryStateSize) || !storage.isPlain() || mustKeepSnapshot()) {
            return;
        }
        sinceSnapshot.reset();
        StoredState snapshot = encode(instance);
        if (snapshot == null) {
            return;
        }
        // New snapshots go to the first slot, which every release reads, once no other release is running.
        if (!storage.isRecovering() && shouldReturnToFirstSlot()) {
            slot = SnapshotSlot.FIRST;
            hasForeignSnapshots = true;
        }
        long deletableTo = counter().deletableUpTo();
        SnapshotSchema schema = storage.type().protocol().snapshotSchema();
        SnapshotMetadata metadata = new SnapshotMetadata(idOf(slot), sequenceNr, 0).withMetadata(schema.fingerprint());
        lastSnapshot = metadata;
        isOwnSlot = true;
        wholeSlots.add(slot);
        storage.whenComplete(
                storage.session().saveSnapshot(metadata, snapshot),
                saved -> onSaved(metadata, deletableTo),
                cause -> LOG.warn(
                        "[{}] failed to save a snapshot and continues without it: [{}]", label(), cause.toString()));
    }

    /** Deletes the snapshots in both slots up to a sequence number. */
    CompletableFuture<?> deleteAllUpTo(long sequenceNr) {
        return CompletableFuture.allOf(snapshotIds().stream()
                .map(id -> storage.session().deleteSnapshots(id, sequenceNr))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Deletes what an interrupted erasure, or a former owner's late snapshot, has left behind. */
    void deleteErasedGeneration(long endNr) {
        logFailedDeletion(deleteAllUpTo(endNr));
    }

    private @Nullable StoredState encode(EntityStorage.Instance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        try {
            return new StoredState(
                    storage.type().protocol().encodeSnapshot(instance.behavior().state()),
                    storage.type()
                            .addCodeTo(EntityGenerations.addErasureTo(
                                    counter()
                                            .addCheckpointsTo(
                                                    tracker == null ? DeliveryRecord.EMPTY : tracker.snapshot()),
                                    erasedAtNr)));
        } catch (Throwable unserializable) { // The accessors of a record are user code.
            LOG.warn(
                    "[{}] failed to encode a snapshot and continues without it: [{}]",
                    label(),
                    unserializable.getMessage());
            return null;
        }
    }

    private void onSaved(SnapshotMetadata saved, long deletableTo) {
        logFailedDeletion(storage.session().deleteSnapshots(saved.persistenceId(), saved.sequenceNr() - 1));
        if (!storage.isRecovering()) {
            deleteDataReplacedBy(saved, deletableTo);
        } else if (saved.equals(lastSnapshot)) { // The recovery may still turn out to need the other slot.
            deferredDeletion = () -> deleteDataReplacedBy(saved, deletableTo);
        }
    }

    /** Does nothing for a superseded snapshot, because the slots may have changed their roles since. */
    private void deleteDataReplacedBy(SnapshotMetadata saved, long deletableTo) {
        if (!saved.equals(lastSnapshot)) {
            return;
        }
        deleteForeignSnapshots();
        if (slot == SnapshotSlot.FIRST) {
            deleteEventsIfDue(deletableTo);
        }
    }

    /** Snapshots with other schemas or code are kept during a rollout, because the other release needs them. */
    private void deleteForeignSnapshots() {
        if (hasForeignSnapshots && !isNeededByOtherRelease()) {
            hasForeignSnapshots = false;
            logFailedDeletion(storage.session().deleteSnapshots(idOf(slot.other()), Long.MAX_VALUE));
        }
    }

    /**
     * Deletes events that a snapshot has made unnecessary. The more events are kept, the longer a journal may take to
     * find the first of them, so they are deleted in batches of a tenth of the number kept. Nothing is deleted during a
     * rollout, because the other release may have to rebuild its state from the events.
     */
    private void deleteEventsIfDue(long deletableTo) {
        long to = EntityGenerations.adjustDeletionLimit(deletableTo);
        if (to <= 0 || to - deletedUpTo < keptEvents() / 10 || isNeededByOtherRelease()) {
            return;
        }
        CompletableFuture<Optional<String>> check = storage.type()
                .rollout()
                .deletionHold()
                .checkDeletion(storage.entity().entityId(), to);
        if (check.isDone()) {
            deleteEventsUnlessHeld(to, check.join());
        } else {
            storage.whenComplete(check, reason -> deleteEventsUnlessHeld(to, reason), never -> {});
        }
    }

    /** Events that a consumer still needs are deleted after a later snapshot. */
    private void deleteEventsUnlessHeld(long to, Optional<String> reasonToKeep) {
        if (reasonToKeep.isEmpty() && to >= deletedUpTo && !storage.isErasing() && !isNeededByOtherRelease()) {
            deletedUpTo = to;
            storage.whenComplete(
                    storage.session().deleteTo(to),
                    deleted -> {},
                    cause -> LOG.warn(
                            "[{}] failed to delete old events; retrying after a later snapshot: [{}]",
                            label(),
                            cause.toString()));
        }
    }

    private void logFailedDeletion(CompletableFuture<?> deletion) {
        storage.whenComplete(
                deletion,
                deleted -> {},
                cause -> LOG.debug("[{}] failed to delete old snapshots: [{}]", label(), cause.toString()));
    }

    /**
     * Once events are deleted, another release may depend on either whole snapshot. During a rollout, only a whole one
     * with the same schema may replace it, and not even that in the first slot if a member might not read its values.
     */
    private boolean mustKeepSnapshot() {
        RolloutGuard rollout = storage.type().rollout();
        boolean mayReplaceIt = (rollout.isInProgress() && wholeSlots.contains(slot) && !isOwnSlot)
                || (slot == SnapshotSlot.FIRST && rollout.narrowerReaders().mayLoseSnapshots());
        return mayReplaceIt
                && (keptEvents() < Long.MAX_VALUE || rollout.narrowerReaders().hasDeletedEvents());
    }

    private boolean shouldReturnToFirstSlot() {
        return slot != SnapshotSlot.FIRST && !isNeededByOtherRelease();
    }

    /**
     * Returns whether another release may need the events, or the snapshots in the other slot. Other code alone does not
     * hold up the deletion of events, after which any code uses the same snapshot.
     */
    private boolean isNeededByOtherRelease() {
        RolloutGuard rollout = storage.type().rollout();
        return rollout.isInProgress() || (rollout.hasMembersWithOtherCode() && keptEvents() == Long.MAX_VALUE);
    }

    private String idOf(SnapshotSlot snapshotSlot) {
        return snapshotSlot.snapshotIdOf(
                storage.type().protocol().name(), storage.entity().entityId());
    }

    private EventCounter counter() {
        return Objects.requireNonNull(eventCounter, "recovery has not started");
    }

    private long keptEvents() {
        return storage.type().snapshots().keptEvents();
    }

    private String label() {
        return storage.entity().label();
    }
}
