package dev.muster.entities.storage;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.storage.RecoveryPlan.Candidate;
import dev.muster.entities.storage.RecoveryPlan.Tolerance;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.UnreadValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * Computes the state that an event-sourced entity would recover, through an {@link StateReplay} on an
 * instance that is never activated. Only its constructor, its upcasts and {@code apply} run. Not thread safe.
 */
public final class StateRebuilder {
    private static final int MAX_RETRIES = 20;

    private final EntityBehavior behavior;
    private final Supplier<EntityBehavior> behaviorFactory;
    private final RecoveryPlan plan;
    private final StateReplay replay;
    private boolean isEmpty;
    private boolean hasEvents;

    /** The number of the snapshot that the state is based on, or 0 once it cannot change {@link #hasEvents}. */
    private long snapshotNr;

    private boolean hasMissingEvents;
    private @Nullable String failure;

    /**
     * The result of a rebuild.
     *
     * @param state the state, or null if it could not be rebuilt
     * @param sequenceNr the sequence number of the last entry included
     * @param fault why the state could not be rebuilt or is incomplete; null if there was no problem
     * @param isEmpty whether the entity has stored nothing, or nothing since it was last erased
     */
    public record Result(
            @Nullable Object state,
            long sequenceNr,
            @Nullable String fault,
            boolean isEmpty) {}

    /** Reads the journal entries of one entity. */
    public interface EventSource {
        /**
         * Passes the entries from a sequence number on to a consumer. Returns the highest number that the entity had
         * used when the replay started.
         */
        long replay(long fromSequenceNr, Consumer<PersistentRepr> consumer);
    }

    /** Returns the application's object, whose fields stay in memory along with the state. */
    public @Nullable Object entity() {
        return behavior.entity();
    }

    private StateRebuilder(TypeStorage type, RecoveryPlan plan, Supplier<EntityBehavior> behaviorFactory) {
        this.plan = plan;
        this.behavior = behaviorFactory.get();
        this.behaviorFactory = behaviorFactory;
        this.replay = new StateReplay(type, plan, behavior);
        this.isEmpty = plan.startSnapshot() == null;
        this.snapshotNr = plan.replayAfterNr();
    }

    /**
     * Rebuilds the state of an entity. If events are missing, it starts over for as long as it finds newer
     * snapshots, because the owner may just have deleted them.
     *
     * @param behaviorFactory creates and opens the behavior of a new instance of the entity
     * @param snapshots returns the newest snapshot that is stored under an ID
     */
    public static Result rebuild(
            TypeStorage type,
            String entityId,
            Supplier<EntityBehavior> behaviorFactory,
            Function<String, Optional<SelectedSnapshot>> snapshots,
            EventSource eventSource) {
        return replayAll(type, entityId, behaviorFactory, snapshots, eventSource)
                .result();
    }

    /** Is like {@link #rebuild}, but returns the rebuilder, which can {@link #catchUp} later. */
    public static StateRebuilder replayAll(
            TypeStorage type,
            String entityId,
            Supplier<EntityBehavior> behaviorFactory,
            Function<String, Optional<SelectedSnapshot>> snapshots,
            EventSource eventSource) {
        Tolerance tolerance = Tolerance.NONE;
        StateRebuilder rebuilder = new StateRebuilder(
                type, RecoveryPlan.of(loadSnapshotCandidates(type, entityId, snapshots), tolerance), behaviorFactory);
        rebuilder.replayToEnd(eventSource);
        for (int retry = 0; retry < MAX_RETRIES && rebuilder.hasMissingEvents; retry++) {
            boolean isRepeated = tolerance == Tolerance.OTHER_SCHEMA;
            tolerance = tolerance.after(rebuilder.plan);
            RecoveryPlan plan = RecoveryPlan.of(loadSnapshotCandidates(type, entityId, snapshots), tolerance);
            if (isRepeated && plan.replayAfterNr() == rebuilder.plan.replayAfterNr()) {
                break;
            }
            rebuilder = new StateRebuilder(type, plan, behaviorFactory);
            rebuilder.replayToEnd(eventSource);
        }
        return rebuilder;
    }

    private void replayToEnd(EventSource eventSource) {
        catchUp(eventSource);
        handleGapUpTo(plan.unusedSnapshotsUpTo()); // The journal may have lost its end.
    }

    /** Applies the entries that follow those already applied, and returns whether the state is complete. */
    public boolean catchUp(EventSource eventSource) {
        handleGapUpTo(eventSource.replay(replay.replayedTo() + 1, this::replay));
        return failure == null && !hasMissingEvents;
    }

    /**
     * Returns whether the entity has stored an event since it was last erased, and not only replies or reminders. A
     * snapshot does not show that, so the entries that it covers are read if it equals the initial state.
     */
    public boolean hasEvents(EventSource eventSource) {
        if (!hasEvents && snapshotNr > 0) {
            hasEvents = !behavior.state().equals(behaviorFactory.get().state()) || mayCoverEvents(eventSource);
            snapshotNr = 0;
        }
        return hasEvents;
    }

    private boolean mayCoverEvents(EventSource eventSource) {
        long generationStart = EntityGenerations.generationStart(snapshotNr);
        AtomicLong otherEntries = new AtomicLong();
        eventSource.replay(generationStart + 1, entry -> {
            if (entry.sequenceNr() <= snapshotNr && entry.payload() instanceof StoredDeliveryState) {
                otherEntries.incrementAndGet();
            }
        });
        return otherEntries.get() < snapshotNr - generationStart;
    }

    public Result result() {
        if (failure != null) {
            return new Result(null, replay.replayedTo(), failure, false);
        }
        return new Result(
                behavior.state(),
                replay.replayedTo(),
                hasMissingEvents ? "events are missing, and no snapshot contains them" : null,
                isEmpty && !hasMissingEvents);
    }

    private void replay(PersistentRepr stored) {
        if (failure == null && stored.sequenceNr() <= replay.replayedTo()) {
            failure = "two owners have stored an event with the number " + stored.sequenceNr();
        }
        handleGapUpTo(stored.sequenceNr() - 1);
        if (failure != null) {
            return;
        }
        try {
            if (!(stored.payload() instanceof Envelope entry)) {
                throw UnreadableData.foreignDataFailure("it", stored.payload());
            }
            hasEvents |= replay.apply(entry, stored.sequenceNr());
            isEmpty = false;
            if (ErasureEntries.isErasure(entry)) {
                startOver();
            }
        } catch (Exception thrown) { // Kotlin code throws checked exceptions undeclared
            failure = "event " + stored.sequenceNr() + " cannot be applied: " + thrown;
        }
    }

    private void handleGapUpTo(long sequenceNr) {
        StateReplay.Gap gap = replay.gapUpTo(sequenceNr);
        if (failure != null || gap == StateReplay.Gap.NONE) {
            return;
        }
        if (gap == StateReplay.Gap.ERASURE) {
            startOver();
        } else {
            hasMissingEvents = true;
            if (gap == StateReplay.Gap.IN_UNUSABLE_SNAPSHOT && plan.unreadField() != null) {
                failure = UnreadValues.refusalOf(plan.unreadField()).getMessage();
            } else if (gap == StateReplay.Gap.IN_UNUSABLE_SNAPSHOT) {
                failure = "events from number " + (replay.replayedTo() + 1)
                        + " on are deleted, and the snapshot that contains them has another state schema"
                        + " or was not written by Muster";
            }
        }
        replay.skipTo(sequenceNr);
    }

    private void startOver() {
        behavior.restoreState(behaviorFactory.get().state()); // apply may have changed the first one in place.
        isEmpty = true;
        hasEvents = false;
        snapshotNr = 0;
    }

    private static List<Candidate> loadSnapshotCandidates(
            TypeStorage type, String entityId, Function<String, Optional<SelectedSnapshot>> snapshots) {
        List<Candidate> found = new ArrayList<>();
        for (SnapshotSlot slot : SnapshotSlot.values()) {
            snapshots
                    .apply(slot.snapshotIdOf(type.protocol().name(), entityId))
                    .ifPresent(
                            snapshot -> found.add(type.evaluateSnapshot(entityId, slot, snapshot, unreadable -> {})));
        }
        return found;
    }
}
