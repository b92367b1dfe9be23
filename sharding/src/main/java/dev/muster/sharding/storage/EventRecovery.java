package dev.muster.sharding.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.codec.StateForm;
import dev.muster.sharding.codec.StateForm.Use;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.storage.RecoveryPlan.Found;
import dev.muster.sharding.threads.ThreadProgress;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * How an event-sourced entity gets its state when it comes into memory. A snapshot is a cache: where none fits the present form of the state, which
 * {@link StateForm} decides, the state is made anew of all events.
 *
 * <p>If events are missing, it begins anew once, as the owner before may have deleted them for a snapshot that was not there yet. That time a snapshot
 * of another form will do if it lacks nothing. Where there is none the entity does not start, and nothing is lost. Events that no snapshot contains are
 * missing because the store was damaged; it starts without them. Where a life of the entity has {@linkplain Lives ended}, no snapshot of it counts.
 *
 * <p>Not thread safe: one {@link JournalActor} after the other uses it. Only {@link #begin} and {@link #end} are for any thread.
 */
final class EventRecovery {
    private static final Logger LOG = OneLineLogger.of(EventRecovery.class);
    /** So many events are a long history, and so many are replayed at most for nothing when a recovery is broken off. */
    private static final int MANY = 10_000;

    private final EventStorage storage;
    private final TypeStorage type;
    private final Storage.Instance host;
    private final ActorRef ownerActor;
    private final Runnable beginning = this::begin;
    private volatile boolean isLong;
    private volatile boolean isHurried;
    private volatile boolean isOver;
    private final List<Found> found = new ArrayList<>();
    private RecoveryPlan plan = RecoveryPlan.ALL_EVENTS;
    private boolean isSecond;
    /** The state without events, once there is another. */
    private @Nullable Object initial;

    private long replayedTo;
    /** With which sequence number the entity's life before this one has ended; 0 if it had none, or that does not matter. */
    private long formerEnd;

    private final SnapshotInterval sinceSnapshot = new SnapshotInterval();
    private EventCount eventCount;

    EventRecovery(EventStorage storage, TypeStorage type, Storage.Instance host, ActorRef ownerActor) {
        this.storage = storage;
        this.type = type;
        this.host = host;
        this.ownerActor = ownerActor;
        this.eventCount = new EventCount(type.snapshots().keptEvents(), 0);
    }

    /** Has a journal actor started for it. */
    void begin() {
        if (isOver) { // while it waited for others
            type.rebuilds().end(beginning);
            return;
        }
        ownerActor.tell(new JournalActor.Open(storage, this), ActorRef.noSender());
    }

    /** It is over, or not wanted any more. */
    void end() {
        isOver = true;
        if (isLong) {
            type.rebuilds().end(beginning);
        }
    }

    /** The entity is to leave memory. */
    void hurry() {
        isHurried = true;
        if (isLong) {
            storage.breakOff();
        }
    }

    /** Takes note of what is in the first place. False if that is good enough, so that nobody has to look into the second. */
    boolean looksFurther(@Nullable SelectedSnapshot snapshot) {
        found.clear();
        take(snapshot);
        return isSecond || found.stream().noneMatch(each -> each.use() == Use.AS_IT_IS);
    }

    /** Takes note of what is in a place. */
    void take(@Nullable SelectedSnapshot snapshot) {
        if (snapshot != null) {
            found.add(found(snapshot));
        }
    }

    /** Chooses one of the snapshots. False if it has to wait: then it begins anew by itself. */
    boolean isPlanned() {
        plan = RecoveryPlan.of(found, isSecond);
        replayedTo = plan.startsAfter();
        Found start = plan.start();
        eventCount = EventCount.restore(
                type.snapshots().keptEvents(), replayedTo, start == null ? LedgerPart.NOTHING : start.ledger());
        sinceSnapshot.reset();
        isLong |= plan.othersTo() - replayedTo >= MANY;
        if (isLong && isHurried) {
            storage.breakOff();
            return false;
        }
        return !isLong || type.rebuilds().begin(beginning);
    }

    RecoveryPlan plan() {
        return plan;
    }

    /** What was replayed since the snapshot. */
    SnapshotInterval sinceSnapshot() {
        return sinceSnapshot;
    }

    EventCount eventCount() {
        return eventCount;
    }

    void restore(Object state) {
        keepInitial();
        host.behavior().restore(state);
        Found start = plan.start();
        if (start != null) {
            host.remember(EventCount.removeFrom(start.ledger()));
        }
    }

    void replay(Envelope stored, long sequenceNr) {
        ThreadProgress.beginInput(storage.entity());
        keepInitial();
        if (stored instanceof StoredEvent event) {
            host.behavior().recover(type.protocol().event(event.event()));
        } else if (stored instanceof StoredLedger ledger) {
            host.remember(ledger.part());
        }
        replayedTo = sequenceNr;
        sinceSnapshot.count(stored);
        eventCount.add(sequenceNr, stored instanceof StoredEvent);
    }

    /** The present state as a snapshot, if there were so many events since the last one. */
    @Nullable
    StoredState snapshotAfter(int events) {
        if (!sinceSnapshot.isOver(events, 0)) {
            return null;
        }
        sinceSnapshot.reset();
        return storage.snapshotOf(host);
    }

    /** The same amid the events. */
    @Nullable
    StoredState snapshotOnTheWay() {
        return snapshotAfter(Math.max(MANY, type.snapshots().every()));
    }

    /** Whether it can go on, though perhaps events up to {@code sequenceNr} were not replayed. Otherwise it begins anew, or has failed. */
    boolean goesOnAfter(long sequenceNr) {
        if (Lives.hasEnded(replayedTo, sequenceNr)) {
            formerEnd = sequenceNr;
            eventCount = new EventCount(type.snapshots().keptEvents(), sequenceNr);
            replayedTo = sequenceNr;
            sinceSnapshot.reset();
            restoreInitial();
            host.keeping().livesAgain(host.behavior().now());
        }
        return sequenceNr <= replayedTo || !lacksEvents();
    }

    /** Events are missing. False if that does not matter. Otherwise it begins anew, or has failed. */
    boolean lacksEvents() {
        if (!isSecond) {
            isSecond = true;
            restoreInitial();
            begin();
            return true;
        }
        if (plan.othersTo() <= replayedTo) {
            return false;
        }
        storage.report(
                Storage.Result.FAILED,
                new UnserializableMessage("events from number " + (replayedTo + 1)
                        + " on are deleted, and the snapshot that has them is of another form of the state, or by another"
                        + " applyVersion; give the state the next @Wire(version = ...), and say by upcastState(...) what"
                        + " the former one means"));
        return true;
    }

    /** Up to which sequence number there are snapshots of a former life, which nobody needs; 0 for none. */
    long formerSnapshotsTo() {
        return plan.start() == null && plan.othersTo() == 0 ? 0 : formerEnd;
    }

    private void restoreInitial() {
        host.forgetLedger();
        if (initial != null) {
            host.behavior().restore(initial);
        }
    }

    private void keepInitial() {
        if (initial == null) {
            initial = host.behavior().state();
        }
    }

    private Found found(SelectedSnapshot snapshot) {
        return type.found(
                storage.placeOf(snapshot.metadata().persistenceId()),
                snapshot,
                unreadable -> LOG.warn("[{}] does without a snapshot: [{}]", storage.label(), unreadable.getMessage()));
    }
}
