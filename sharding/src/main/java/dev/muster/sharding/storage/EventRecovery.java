package dev.muster.sharding.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.codec.SnapshotSchema;
import dev.muster.sharding.codec.SnapshotSchema.Usability;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.storage.RecoveryPlan.Candidate;
import dev.muster.sharding.threads.ThreadProgress;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Recovers the state of an event-sourced entity during activation. A snapshot is only a cache: if none matches the
 * state's current schema, as decided by {@link SnapshotSchema}, the state is rebuilt from all events.
 *
 * <p>If events are missing, recovery starts over once, because the previous owner may have deleted them after saving a
 * snapshot that the first attempt did not see. The second attempt also accepts a snapshot with another schema if it has
 * all the required fields. If the missing events are only in an unusable snapshot, the entity fails to start, and no
 * data is lost. If no snapshot contains them, the store was damaged, and the entity starts without them. Snapshots of
 * an erased {@linkplain EntityGenerations generation} are ignored.
 *
 * <p>Not thread safe: one {@link JournalActor} at a time uses it. Only {@link #start} and {@link #end} may be called
 * from any thread.
 */
final class EventRecovery {
    private static final Logger LOG = OneLineLogger.of(EventRecovery.class);
    /**
     * A replay of this many events counts as long and must wait for the {@link RebuildLimiter}. It is also the minimum
     * interval between intermediate snapshots, which bound the work lost when a recovery is aborted.
     */
    private static final int LONG_HISTORY_EVENTS = 10_000;

    private final EventStorage storage;
    private final TypeStorage type;
    private final EntityStorage.Instance instance;
    private final ActorRef ownerActor;
    private final Runnable startTask = this::start;
    private volatile boolean isLongReplay;
    private volatile boolean isStopRequested;
    private volatile boolean isEnded;
    private final List<Candidate> candidates = new ArrayList<>();
    private RecoveryPlan plan = RecoveryPlan.ALL_EVENTS;
    private boolean isSecondAttempt;
    /** The state before any event. It is captured just before the first snapshot or event is applied. */
    private @Nullable Object initialState;

    private long replayedTo;
    /**
     * The sequence number at which the entity's previous generation ended, or 0 if recovery has not crossed such an
     * end.
     */
    private long previousGenerationEnd;

    private final SnapshotInterval sinceSnapshot = new SnapshotInterval();
    private EventCounter eventCounter;

    EventRecovery(EventStorage storage, TypeStorage type, EntityStorage.Instance instance, ActorRef ownerActor) {
        this.storage = storage;
        this.type = type;
        this.instance = instance;
        this.ownerActor = ownerActor;
        this.eventCounter = new EventCounter(type.snapshots().keptEvents(), 0);
    }

    /** Asks the shard's owner actor to start a journal actor for this recovery. */
    void start() {
        if (isEnded) { // It was canceled while it waited for another long replay.
            type.rebuildLimiter().release(startTask);
            return;
        }
        ownerActor.tell(new JournalActor.Open(storage, this), ActorRef.noSender());
    }

    /** Marks the recovery as finished or canceled, and lets the next long replay start. */
    void end() {
        isEnded = true;
        if (isLongReplay) {
            type.rebuildLimiter().release(startTask);
        }
    }

    /** Aborts the recovery if it is, or turns out to be, a long replay, because the entity must be passivated. */
    void abortIfLongReplay() {
        isStopRequested = true;
        if (isLongReplay) {
            storage.abortRecovery();
        }
    }

    /**
     * Records the snapshot from the first slot, if any. Returns whether the second slot must be read too, which is
     * unnecessary if this snapshot can be used as is.
     */
    boolean onFirstSlotLoaded(@Nullable SelectedSnapshot snapshot) {
        candidates.clear();
        addCandidate(snapshot);
        return isSecondAttempt || candidates.stream().noneMatch(candidate -> candidate.usability() == Usability.USABLE);
    }

    /** Records a loaded snapshot as a candidate to recover from. Ignores null. */
    void addCandidate(@Nullable SelectedSnapshot snapshot) {
        if (snapshot != null) {
            candidates.add(evaluateSnapshot(snapshot));
        }
    }

    /**
     * Chooses the snapshot to recover from, and returns whether the replay can start now. If not, the recovery was
     * aborted, or it is queued behind another long replay and restarts by itself.
     */
    boolean planAndTryStartReplay() {
        plan = RecoveryPlan.of(candidates, isSecondAttempt);
        replayedTo = plan.replayAfterNr();
        Candidate start = plan.startSnapshot();
        eventCounter = EventCounter.restore(
                type.snapshots().keptEvents(),
                replayedTo,
                start == null ? DeliveryRecord.EMPTY : start.deliveryState());
        sinceSnapshot.reset();
        isLongReplay |= plan.unusedSnapshotsUpTo() - replayedTo >= LONG_HISTORY_EVENTS;
        if (isLongReplay && isStopRequested) {
            storage.abortRecovery();
            return false;
        }
        return !isLongReplay || type.rebuildLimiter().tryAcquire(startTask);
    }

    RecoveryPlan plan() {
        return plan;
    }

    /** Returns the counts of the entries replayed since the last snapshot. */
    SnapshotInterval sinceSnapshot() {
        return sinceSnapshot;
    }

    EventCounter eventCounter() {
        return eventCounter;
    }

    void restoreSnapshot(Object state) {
        captureInitialState();
        instance.behavior().restoreState(state);
        Candidate start = plan.startSnapshot();
        if (start != null) {
            instance.restoreDeliveryState(EventCounter.removeCheckpointsFrom(start.deliveryState()));
        }
    }

    void replay(Envelope stored, long sequenceNr) {
        ThreadProgress.beginInput(storage.entity());
        captureInitialState();
        if (stored instanceof StoredEvent event) {
            instance.behavior().replayEvent(type.protocol().decodeEvent(event.event()));
        } else if (stored instanceof StoredDeliveryState ledger) {
            instance.restoreDeliveryState(ledger.part());
        }
        replayedTo = sequenceNr;
        sinceSnapshot.count(stored);
        eventCounter.add(sequenceNr, stored instanceof StoredEvent);
    }

    /**
     * Returns the current state as a snapshot if at least {@code intervalEvents} events were replayed since the last
     * one, and otherwise null.
     */
    @Nullable
    StoredState snapshotIfDue(int intervalEvents) {
        if (!sinceSnapshot.isSnapshotDue(intervalEvents, 0)) {
            return null;
        }
        sinceSnapshot.reset();
        return storage.encodeSnapshot(instance);
    }

    /** Returns a snapshot to save in the middle of a long replay, or null if none is due. */
    @Nullable
    StoredState intermediateSnapshotIfDue() {
        return snapshotIfDue(Math.max(LONG_HISTORY_EVENTS, type.snapshots().every()));
    }

    /**
     * Checks for a gap between the last replayed entry and {@code sequenceNr}, and resets the state if the gap is an
     * erasure. Returns false if this attempt must stop, because the recovery has started over or failed.
     */
    boolean tryContinueAfter(long sequenceNr) {
        if (EntityGenerations.hasGenerationEnded(replayedTo, sequenceNr)) {
            previousGenerationEnd = sequenceNr;
            eventCounter = new EventCounter(type.snapshots().keptEvents(), sequenceNr);
            replayedTo = sequenceNr;
            sinceSnapshot.reset();
            resetToInitialState();
            instance.getOrCreateTracker().startNewGeneration(instance.behavior().now());
        }
        return sequenceNr <= replayedTo || !retryOrFailOnGap();
    }

    /**
     * Handles missing events. Returns true if the recovery has started over or failed, and false if it can continue
     * without them.
     */
    boolean retryOrFailOnGap() {
        if (!isSecondAttempt) {
            isSecondAttempt = true;
            resetToInitialState();
            start();
            return true;
        }
        if (plan.unusedSnapshotsUpTo() <= replayedTo) {
            return false;
        }
        storage.report(
                EntityStorage.Result.FAILED,
                new UnserializableMessage("events from number " + (replayedTo + 1)
                        + " on are deleted, and the snapshot that contains them has another state schema or "
                        + "another applyVersion; give the state the next @Wire(version = ...), and convert the "
                        + "previous version with upcastState(...)"));
        return true;
    }

    /**
     * Returns the sequence number up to which snapshots belong to an erased generation and can be deleted, or 0 if
     * there are none.
     */
    long obsoleteSnapshotsUpTo() {
        return plan.startSnapshot() == null && plan.unusedSnapshotsUpTo() == 0 ? 0 : previousGenerationEnd;
    }

    private void resetToInitialState() {
        instance.clearDeliveryState();
        if (initialState != null) {
            instance.behavior().restoreState(initialState);
        }
    }

    private void captureInitialState() {
        if (initialState == null) {
            initialState = instance.behavior().state();
        }
    }

    private Candidate evaluateSnapshot(SelectedSnapshot snapshot) {
        return type.evaluateSnapshot(
                storage.slotOf(snapshot.metadata().persistenceId()),
                snapshot,
                unreadable -> LOG.warn(
                        "[{}] ignores an unreadable snapshot during recovery: [{}]",
                        storage.label(),
                        unreadable.getMessage()));
    }
}
