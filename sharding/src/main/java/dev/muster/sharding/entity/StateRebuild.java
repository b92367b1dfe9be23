package dev.muster.sharding.entity;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.StateForm.Use;
import dev.muster.sharding.entity.RecoveryPlan.Found;
import dev.muster.sharding.ledger.LedgerPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * The state that an event-sourced entity would recover, by the rules of {@link EventRecovery}, in an instance that is never activated: only its constructor,
 * its upcasts and {@code apply} run. Not thread safe.
 */
public final class StateRebuild {
    private final Hosting hosting;
    private final EntityBehavior behavior;
    private final Object initial;
    private final RecoveryPlan plan;
    private long replayedTo;
    private boolean isEmpty;
    private boolean lacksEvents;
    private @Nullable String failure;

    /**
     * What came of it.
     *
     * @param state null if it cannot be told
     * @param sequenceNr up to which it has the events
     * @param fault why it cannot be told, or what it lacks; null if all is well
     * @param isEmpty whether the entity has never stored anything, or was erased since
     */
    public record Result(
            @Nullable Object state,
            long sequenceNr,
            @Nullable String fault,
            boolean isEmpty) {}

    /** The events of the entity. */
    public interface Events {
        /** Feeds those from a sequence number on to a consumer, and then gives the highest number that the entity had used when this began. */
        long replay(long fromSequenceNr, Consumer<PersistentRepr> into);
    }

    private StateRebuild(Hosting hosting, String id, RecoveryPlan plan) {
        this.hosting = hosting;
        this.plan = plan;
        this.behavior = hosting.behaviors().get();
        behavior.open(id, hosting.references());
        this.initial = behavior.state();
        this.replayedTo = plan.startsAfter();
        Found start = plan.start();
        this.isEmpty = start == null;
        if (start != null && start.state() != null) {
            behavior.restore(start.state());
        }
    }

    /**
     * Makes the state of an entity. Where events are missing it begins anew once, as the owner may just have deleted them for a newer snapshot.
     *
     * @param snapshots gives the newest that is stored under an id
     */
    public static Result of(
            Hosting hosting, String id, Function<String, Optional<SelectedSnapshot>> snapshots, Events events) {
        StateRebuild first = new StateRebuild(hosting, id, RecoveryPlan.of(found(hosting, id, snapshots), false));
        Result result = first.run(events);
        return first.lacksEvents
                ? new StateRebuild(hosting, id, RecoveryPlan.of(found(hosting, id, snapshots), true)).run(events)
                : result;
    }

    private Result run(Events events) {
        goOnAfter(events.replay(replayedTo + 1, this::replay));
        if (failure != null) {
            return new Result(null, replayedTo, failure, false);
        }
        return new Result(
                behavior.state(),
                replayedTo,
                lacksEvents ? "events are missing that no snapshot has" : null,
                isEmpty && !lacksEvents);
    }

    private void replay(PersistentRepr stored) {
        if (failure == null && stored.sequenceNr() <= replayedTo) {
            failure = "two owners have stored an event with the number " + stored.sequenceNr();
        }
        goOnAfter(stored.sequenceNr() - 1);
        if (failure != null) {
            return;
        }
        try {
            if (!(stored.payload() instanceof StoredLedger)) {
                behavior.recover(hosting.eventIn(stored.payload()));
            }
            replayedTo = stored.sequenceNr();
            isEmpty = false;
        } catch (RuntimeException thrown) {
            failure = "event " + stored.sequenceNr() + " cannot be applied: " + thrown;
        }
    }

    private void goOnAfter(long sequenceNr) {
        if (failure != null || sequenceNr <= replayedTo) {
            return;
        }
        if (Lives.hasEnded(replayedTo, sequenceNr)) {
            behavior.restore(initial);
            isEmpty = true;
        } else {
            lacksEvents = true;
            if (plan.othersTo() > replayedTo) {
                failure = "events from number " + (replayedTo + 1)
                        + " on are deleted, and the snapshot that has them is of another form of the state";
            }
        }
        replayedTo = sequenceNr;
    }

    private static List<Found> found(
            Hosting hosting, String id, Function<String, Optional<SelectedSnapshot>> snapshots) {
        List<Found> found = new ArrayList<>();
        for (SnapshotPlace place : SnapshotPlace.values()) {
            snapshots.apply(place.idOf(hosting.typeName(), id)).ifPresent(snapshot -> {
                Use use = useOf(hosting, snapshot);
                Object state = use == Use.NEVER ? null : stateIn(hosting, snapshot);
                long sequenceNr = snapshot.metadata().sequenceNr();
                found.add(new Found(place, sequenceNr, state == null ? Use.NEVER : use, state, LedgerPart.NOTHING));
            });
        }
        return found;
    }

    private static Use useOf(Hosting hosting, SelectedSnapshot snapshot) {
        Option<Object> mark = snapshot.metadata().metadata();
        return snapshot.snapshot() instanceof StoredState stored
                ? hosting.protocol()
                        .stateForm()
                        .useOf(
                                stored.state(),
                                mark.isEmpty() ? null : mark.get().toString())
                : Use.NEVER;
    }

    private static @Nullable Object stateIn(Hosting hosting, SelectedSnapshot snapshot) {
        try {
            return hosting.protocol().state(((StoredState) snapshot.snapshot()).state());
        } catch (UnserializableMessage unreadable) {
            return null;
        }
    }
}
