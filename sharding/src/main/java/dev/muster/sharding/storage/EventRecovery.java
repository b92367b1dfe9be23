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
 * How an event-sourced entity gets its state when it comes into memory. A snapshot is a cache: where none fits the present form of the state, which
 * {@link SnapshotSchema} decides, the state is made anew of all events.
 *
 * <p>If events are missing, it begins anew once, as the owner before may have deleted them for a snapshot that was not there yet. That time a snapshot
 * of another form will do if it lacks nothing. Where there is none the entity does not start, and nothing is lost. Events that no snapshot contains are
 * missing because the store was damaged; it starts without them. Where a life of the entity has {@linkplain EntityGenerations ended}, no snapshot of it counts.
 *
 * <p>Not thread safe: one {@link JournalActor} after the other uses it. Only {@link #start} and {@link #end} are for any thread.
 */
final class EventRecovery {
    private static final Logger LOG = OneLineLogger.of(EventRecovery.class);
    /** So many events are a long history, and so many are replayed at most for nothing when a recovery is broken off. */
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
    /** The state without events, once there is another. */
    private @Nullable Object initialState;

    private long replayedTo;
    /** With which sequence number the entity's life before this one has ended; 0 if it had none, or that does not matter. */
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

    /** Has a journal actor started for it. */
    void start() {
        if (isEnded) { // while it waited for others
            type.rebuildLimiter().release(startTask);
            return;
        }
        ownerActor.tell(new JournalActor.Open(storage, this), ActorRef.noSender());
    }

    /** It is over, or not wanted any more. */
    void end() {
        isEnded = true;
        if (isLongReplay) {
            type.rebuildLimiter().release(startTask);
        }
    }

    /** The entity is to leave memory. */
    void abortIfLongReplay() {
        isStopRequested = true;
        if (isLongReplay) {
            storage.abortRecovery();
        }
    }

    /** Takes note of what is in the first place. False if that is good enough, so that nobody has to look into the second. */
    boolean onFirstSlotLoaded(@Nullable SelectedSnapshot snapshot) {
        candidates.clear();
        addCandidate(snapshot);
        return isSecondAttempt || candidates.stream().noneMatch(candidate -> candidate.usability() == Usability.USABLE);
    }

    /** Takes note of what is in a place. */
    void addCandidate(@Nullable SelectedSnapshot snapshot) {
        if (snapshot != null) {
            candidates.add(evaluateSnapshot(snapshot));
        }
    }

    /** Chooses one of the snapshots. False if it has to wait: then it begins anew by itself. */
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

    /** What was replayed since the snapshot. */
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

    /** The present state as a snapshot, if there were so many events since the last one. */
    @Nullable
    StoredState snapshotIfDue(int intervalEvents) {
        if (!sinceSnapshot.isSnapshotDue(intervalEvents, 0)) {
            return null;
        }
        sinceSnapshot.reset();
        return storage.encodeSnapshot(instance);
    }

    /** The same amid the events. */
    @Nullable
    StoredState intermediateSnapshotIfDue() {
        return snapshotIfDue(Math.max(LONG_HISTORY_EVENTS, type.snapshots().every()));
    }

    /** Whether it can go on, though perhaps events up to {@code sequenceNr} were not replayed. Otherwise it begins anew, or has failed. */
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

    /** Events are missing. False if that does not matter. Otherwise it begins anew, or has failed. */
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

    /** Up to which sequence number there are snapshots of a former life, which nobody needs; 0 for none. */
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
