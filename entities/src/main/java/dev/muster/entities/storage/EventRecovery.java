package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.threads.ThreadProgress;
import dev.muster.entities.journal.UnloadableSnapshot;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entities.storage.RecoveryPlan.Candidate;
import dev.muster.entities.storage.RecoveryPlan.Tolerance;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.entityapi.protocol.SnapshotSchema.Usability;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.store.DeletedEntriesException;
import dev.muster.membership.store.JournalEntry;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Recovers the state of an event-sourced entity during activation. A snapshot is only a cache: if none matches the
 * current schema and code, as decided by {@link SnapshotSchema}, the state is rebuilt from all events.
 *
 * <p>If events are missing, recovery starts over, because the previous owner may have deleted them after saving a
 * snapshot that the first attempt did not see. Each further attempt has a higher {@link Tolerance} for the snapshots of
 * other releases. If the missing events are only in an unusable snapshot, the entity fails to start, and no
 * data is lost. If no snapshot contains them, the store was damaged, and the entity starts without them. Snapshots of
 * an erased {@linkplain EntityGenerations generation} are ignored.
 *
 * <p>The second slot is ignored, even if the store cannot load it, as long as the first has a snapshot with the current
 * schema and no events are missing. Otherwise a failed load fails the recovery, because that snapshot may be the only
 * copy of deleted events.
 *
 * <p>An event or a snapshot that Muster did not write fails the recovery, before anything is written or deleted. The
 * exception is one that the entity's own entries follow: an earlier version of Muster has skipped it, and the writes
 * that it has acknowledged since must stay readable.
 *
 * <p>Not thread safe; see {@link EventStorage}.
 */
final class EventRecovery implements PagedReplay.Listener {
    private static final Logger LOG = OneLineLogger.of(EventRecovery.class);
    /**
     * A replay of this many events counts as long and must wait for the {@link RebuildLimiter}. It is also the minimum
     * interval between intermediate snapshots, which bound the work lost when a recovery is aborted.
     */
    private static final int LONG_HISTORY_EVENTS = 10_000;

    private final EventStorage storage;
    private final TypeStorage type;
    private final EntityStorage.Instance instance;
    private final Runnable restartTask;

    private boolean isLongReplay;
    private boolean isStopRequested;
    private boolean isEnded;
    private Tolerance tolerance = Tolerance.NONE;
    private RecoveryPlan plan = RecoveryPlan.ALL_EVENTS;

    /** The replay of the current attempt, or null if it has not started. */
    private @Nullable PagedReplay pages;

    private final Object initialState;

    /** Applies what {@link #pages} reads. */
    private StateReplay replay;
    /**
     * The sequence number at which the entity's previous generation ended, or 0 if recovery has not crossed such an
     * end.
     */
    private long previousGenerationEnd;

    /** The end of an erased generation that the journal has refused to replay across, or 0. */
    private long erasedUpTo;

    /** The newest event or snapshot that Muster did not write, or null if none was found. */
    private @Nullable ForeignItem foreignItem;

    /** Whether the last entry has revived the entity, so that its tombstone journal may not have been cleared. */
    private boolean endsWithRevival;

    private record ForeignItem(String kind, long sequenceNr, Object value) {
        UnserializableMessage toFailure() {
            return UnreadableData.foreignDataFailure(kind + " " + sequenceNr, value);
        }
    }

    EventRecovery(EventStorage storage, EntityStorage.Instance instance) {
        this.storage = storage;
        this.type = storage.type();
        this.instance = instance;
        this.initialState = instance.behavior().state();
        this.replay = new StateReplay(type, plan, instance.behavior());
        this.restartTask = () -> storage.runLater(this::start);
    }

    /** Starts an attempt. */
    void start() {
        runContained(() -> {
            cancelReplay();
            foreignItem = null;
            endsWithRevival = false;
            storage.closeErasure();
            List<String> snapshotIds = storage.snapshots().snapshotIds();
            storage.whenComplete(
                    storage.openNewSession().loadSnapshots(snapshotIds.get(0), snapshotIds.get(1)),
                    found -> runContained(() -> onSnapshotsLoaded(snapshotIds, found)),
                    this::fail);
        });
    }

    /** Marks the recovery as finished or canceled, and lets the next long replay start. */
    void end() {
        isEnded = true;
        cancelReplay();
        if (isLongReplay) {
            type.rebuildLimiter().release(restartTask);
        }
    }

    /**
     * Aborts the recovery if it is, or turns out to be, a long replay, because it would delay a shard hand-off. The
     * next owner continues from the last snapshot.
     */
    void abortIfLongReplay() {
        isStopRequested = true;
        if (isLongReplay) {
            fail(new IllegalStateException("recovery was aborted because the entity is moving to another node"));
        }
    }

    private void onSnapshotsLoaded(List<String> snapshotIds, List<SelectedSnapshot> found) {
        plan = found.isEmpty() ? RecoveryPlan.ALL_EVENTS : RecoveryPlan.of(evaluate(snapshotIds, found), tolerance);
        if (!isEnded) { // Otherwise a snapshot that is needed could not be loaded.
            storage.snapshots().startFrom(plan, found);
            startReplay();
        }
    }

    /**
     * Returns whether the replay may go on with an entry. A long one has to wait for its turn, and then starts over.
     * Only an entry shows that it is long, because the events that a snapshot covers may have been deleted or erased.
     */
    private boolean tryTakeTurn(long sequenceNr) {
        if (isLongReplay || plan.unusedSnapshotsUpTo() - sequenceNr + 1 < LONG_HISTORY_EVENTS) {
            return true;
        }
        isLongReplay = true;
        if (isStopRequested) {
            abortIfLongReplay();
            return false;
        }
        if (plan.hasOtherCode()) {
            LOG.info(
                    "[{}] replays {} entries, because other code computed its snapshot. A type that declares its"
                            + " applyVersion keeps its snapshots",
                    storage.entity().label(),
                    plan.unusedSnapshotsUpTo() - sequenceNr + 1);
        }
        if (type.rebuildLimiter().tryAcquire(restartTask)) {
            return true;
        }
        cancelReplay();
        storage.session().close(); // Other entities may recover while this one waits for its turn.
        resetToInitialState();
        return false;
    }

    /**
     * Ignores a whole snapshot in the second slot if the one in the first can be used as is. Fails the recovery if the
     * second is needed but could not be loaded.
     */
    private List<Candidate> evaluate(List<String> snapshotIds, List<SelectedSnapshot> found) {
        List<Candidate> candidates = new ArrayList<>();
        for (SelectedSnapshot snapshot : found) {
            if (tolerance == Tolerance.OTHER_SCHEMA
                    || candidates.isEmpty()
                    || candidates.get(0).usability() != Usability.USABLE
                    || (candidates.get(0).isOfOtherCode() && snapshot.snapshot() instanceof StoredState)
                    || TypeStorage.isPartial(snapshot)) {
                if (snapshot.snapshot() instanceof UnloadableSnapshot unloadable) {
                    fail(unloadable.cause());
                    break;
                }
                if (!(snapshot.snapshot() instanceof StoredState)) {
                    recordForeignItem("snapshot", snapshot.metadata().sequenceNr(), snapshot.snapshot());
                }
                SnapshotSlot slot = snapshot.metadata().persistenceId().equals(snapshotIds.get(0))
                        ? SnapshotSlot.FIRST
                        : SnapshotSlot.SECOND;
                candidates.add(type.evaluateSnapshot(
                        storage.entity().entityId(),
                        slot,
                        snapshot,
                        unreadable -> LOG.warn(
                                "[{}] ignores an unreadable snapshot during recovery: [{}]",
                                storage.entity().label(),
                                unreadable.getMessage())));
            }
        }
        return candidates;
    }

    private void startReplay() {
        replay = new StateReplay(type, plan, instance.behavior());
        Candidate start = plan.startSnapshot();
        if (start != null && start.state() != null) {
            DeliveryRecord stored = start.deliveryState();
            instance.restoreDeliveryState(stored.withExtensions(stored.skipped()));
        }
        pages = new PagedReplay(
                storage.session(),
                storage.budget(),
                Math.max(replay.replayedTo(), erasedUpTo) + 1,
                step -> storage.runLater(() -> runContained(step)),
                this);
        pages.start();
    }

    @Override
    public boolean hasLease() {
        return storage.entity().hasLease();
    }

    @Override
    public void onEntry(JournalEntry entry) {
        if (!(entry.payload() instanceof Envelope stored)) {
            recordForeignItem("event", entry.sequenceNr(), entry.payload());
        } else if (tryContinueAfter(entry.sequenceNr() - 1) && tryTakeTurn(entry.sequenceNr())) {
            apply(stored, entry.sequenceNr());
        }
    }

    private void apply(Envelope stored, long sequenceNr) {
        ThreadProgress.beginInput(storage.entity());
        try {
            if (ErasureEntries.isErasure(stored)) {
                resetToInitialState();
                instance.getOrCreateTracker()
                        .startNewGeneration(instance.behavior().now());
            }
            if (ErasureEntries.isErasure(stored) || storage.hasErasedEvents()) {
                storage.getOrCreateErasure().onEntry(stored);
            }
            endsWithRevival = ErasureEntries.isRevival(stored);
            replay.apply(stored, sequenceNr);
            if (stored instanceof StoredDeliveryState deliveryState) {
                instance.restoreDeliveryState(deliveryState.part());
            }
        } catch (Exception thrown) { // Kotlin code throws checked exceptions undeclared.
            storage.markUnreadable(thrown);
            throw thrown;
        } catch (Error thrown) {
            storage.markUnreadable(thrown);
            throw new IllegalStateException("replaying event " + sequenceNr + " failed: " + thrown, thrown);
        }
        storage.snapshots().count(sequenceNr, stored);
        storage.snapshots()
                .saveIfDue(
                        instance,
                        sequenceNr,
                        Math.max(LONG_HISTORY_EVENTS, type.snapshots().every()),
                        0);
    }

    private void recordForeignItem(String kind, long sequenceNr, Object value) {
        if (foreignItem == null || sequenceNr > foreignItem.sequenceNr()) {
            foreignItem = new ForeignItem(kind, sequenceNr, value);
        }
    }

    /** Fails the recovery, and returns true, if the newest stored item is not the entity's own. */
    private boolean failOnForeignItem() {
        if (foreignItem == null || foreignItem.sequenceNr() < replay.replayedTo()) {
            return false;
        }
        failAsUnreadable(foreignItem.toFailure());
        return true;
    }

    /** Starts over or fails the recovery, and returns true, if a snapshot proves that there were more events. */
    private boolean retryOrFailOnLostEvents(long lastSequenceNr) {
        if (plan.unusedSnapshotsUpTo() <= lastSequenceNr) {
            return false;
        }
        if (tolerance.after(plan) == Tolerance.OTHER_CODE) {
            return retryOrFailOnGap();
        }
        failAsUnreadable(
                new UnserializableMessage(
                        "the store has lost the events " + (lastSequenceNr + 1) + " to " + plan.unusedSnapshotsUpTo()
                                + ", and the snapshot that contains them has another state schema or another applyVersion; restore them, or convert the snapshot with upcastState(...)"));
        return true;
    }

    @Override
    public void onCompleted(long highestSequenceNr) {
        long lastSequenceNr = Math.max(highestSequenceNr, replay.replayedTo());
        boolean isEmptied = lastSequenceNr > replay.replayedTo();
        if (!tryContinueAfter(lastSequenceNr) || failOnForeignItem() || retryOrFailOnLostEvents(lastSequenceNr)) {
            return;
        }
        if (isEmptied) {
            continueAfter(
                    storage.getOrCreateErasure().acquireTombstone(), found -> onTombstoneRead(found, lastSequenceNr));
        } else if (endsWithRevival) {
            continueAfter(storage.getOrCreateErasure().acquireTombstone(), found -> clearTombstone(lastSequenceNr));
        } else {
            complete(lastSequenceNr);
        }
    }

    private void onTombstoneRead(@Nullable StoredDeliveryState found, long lastSequenceNr) {
        if (found == null || !TombstoneJournal.isCurrent(found.part(), lastSequenceNr)) {
            clearTombstone(lastSequenceNr);
            return;
        }
        long erasedAtNr = EntityGenerations.readErasure(found.part());
        storage.startGenerationAt(erasedAtNr);
        if (ErasureEntries.isRevival(found)) {
            continueAfter(storage.getOrCreateErasure().resumeRevival(found), revived -> {
                resetToInitialState();
                start();
            });
        } else {
            instance.restoreDeliveryState(found.part());
            complete(erasedAtNr);
        }
    }

    private void clearTombstone(long lastSequenceNr) {
        continueAfter(storage.getOrCreateErasure().clearTombstone(), cleared -> {
            storage.closeErasure();
            complete(lastSequenceNr);
        });
    }

    private void complete(long lastSequenceNr) {
        if (foreignItem != null) {
            LOG.warn(
                    "[{}] ignores the data up to number {}, which other code stored under its persistence id",
                    storage.entity().label(),
                    foreignItem.sequenceNr());
        }
        storage.onRecovered(lastSequenceNr);
        if (storage.hasErasedEvents() && storage.isErased()) { // Another unfinished erasure may end at the same number.
            instance.getOrCreateTracker().endPipeEpoch();
        }
        if (previousGenerationEnd > 0 && (plan.startSnapshot() != null || plan.unusedSnapshotsUpTo() > 0)) {
            storage.snapshots().deleteErasedGeneration(previousGenerationEnd);
        }
        storage.snapshots().afterRecovery(instance, lastSequenceNr, plan);
    }

    private <T extends @Nullable Object> void continueAfter(CompletableFuture<T> operation, Consumer<T> next) {
        storage.whenComplete(operation, result -> runContained(() -> next.accept(result)), this::fail);
    }

    /** A journal throws {@link NoSuchElementException} if the events to replay have been deleted. */
    @Override
    public void onFailed(Throwable cause) {
        if (cause instanceof DeletedEntriesException deleted
                && EntityGenerations.hasGenerationEnded(
                        Math.max(replay.replayedTo(), erasedUpTo), deleted.deletedTo())) {
            erasedUpTo = deleted.deletedTo(); // The journal cannot tell an erasure from a loss of needed events.
            resetToInitialState();
            start();
        } else if (!(cause instanceof NoSuchElementException && retryOrFailOnGap())) {
            fail(cause);
        }
    }

    private void cancelReplay() {
        if (pages != null) {
            pages.close();
        }
        pages = null;
    }

    /** Runs a step unless the recovery has ended. Upcasts and {@code apply} are user code, and may throw anything. */
    private void runContained(Runnable step) {
        try {
            if (!isEnded) {
                step.run();
            }
        } catch (Throwable thrown) {
            fail(thrown);
        }
    }

    private void failAsUnreadable(UnserializableMessage cause) {
        storage.markUnreadable(cause);
        fail(cause);
    }

    private void fail(Throwable cause) {
        if (!isEnded) {
            storage.report(StoreResult.FAILED, cause);
        }
    }

    /**
     * Checks for a gap between the last replayed entry and {@code sequenceNr}, and resets the state if the gap is an
     * erasure. Returns false if this attempt must stop, because the recovery has started over or failed.
     */
    private boolean tryContinueAfter(long sequenceNr) {
        if (replay.gapUpTo(sequenceNr) == StateReplay.Gap.ERASURE) {
            previousGenerationEnd = sequenceNr;
            replay.skipTo(sequenceNr);
            storage.snapshots().startGeneration(sequenceNr);
            resetToInitialState();
            instance.getOrCreateTracker().startNewGeneration(instance.behavior().now());
        }
        return sequenceNr <= replay.replayedTo() || !retryOrFailOnGap();
    }

    /**
     * Handles missing events. Returns true if the recovery has started over or failed, and false if it can continue
     * without them.
     */
    private boolean retryOrFailOnGap() {
        if (tolerance != Tolerance.OTHER_SCHEMA) {
            tolerance = tolerance.after(plan);
            resetToInitialState();
            start();
            return true;
        }
        if (replay.missingEvents() == StateReplay.Gap.LOST) {
            return false;
        }
        if (failOnForeignItem()) {
            return true;
        }
        if (plan.unreadField() != null) {
            failAsUnreadable(UnreadValues.refusalOf(plan.unreadField()));
            return true;
        }
        failAsUnreadable(new UnserializableMessage("events from number " + (replay.replayedTo() + 1)
                + " on are deleted, and the snapshot that contains them has another state schema or "
                + "another applyVersion; give the state the next @Wire(version = ...), and convert the "
                + "previous version with upcastState(...)"));
        return true;
    }

    private void resetToInitialState() {
        instance.clearDeliveryState();

        instance.behavior().restoreState(type.protocol().hasMutableState() ? instance.newInitialState() : initialState);
    }
}
