package dev.muster.entities.storage;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.storage.RecoveryPlan.Candidate;
import dev.muster.entityapi.protocol.Envelope;
import java.util.List;

/**
 * Computes the state of an event-sourced entity from a snapshot and the journal entries that follow it. An activation
 * and a view use the same rules for that, so a row shows the state that the entity would recover. Not thread safe.
 */
final class StateReplay {
    private final TypeStorage type;
    private final RecoveryPlan plan;
    private final EntityBehavior behavior;
    private long replayedTo;

    /** What it means that the journal has no entries in a range of numbers. */
    enum Gap {
        NONE,
        /** The entity was erased, and continues from its initial state. */
        ERASURE,
        /** The events are only in a snapshot that cannot be used, so the state cannot be computed. */
        IN_UNUSABLE_SNAPSHOT,
        /** The store was damaged. The entity continues without the events. */
        LOST
    }

    /** Starts from the plan's snapshot. The behavior must have its initial state. */
    StateReplay(TypeStorage type, RecoveryPlan plan, EntityBehavior behavior) {
        this.type = type;
        this.plan = plan;
        this.behavior = behavior;
        this.replayedTo = plan.replayAfterNr();
        Candidate start = plan.startSnapshot();
        if (start != null && start.state() != null) {
            behavior.restoreState(start.state());
        }
    }

    long replayedTo() {
        return replayedTo;
    }

    /** Judges the numbers after the last entry, up to and including {@code sequenceNr}. */
    Gap gapUpTo(long sequenceNr) {
        if (sequenceNr <= replayedTo) {
            return Gap.NONE;
        } else if (EntityGenerations.hasGenerationEnded(replayedTo, sequenceNr)) {
            return Gap.ERASURE;
        }
        return missingEvents();
    }

    /** Judges a gap after the last entry that is not an erasure. */
    Gap missingEvents() {
        return plan.unusedSnapshotsUpTo() > replayedTo ? Gap.IN_UNUSABLE_SNAPSHOT : Gap.LOST;
    }

    void skipTo(long sequenceNr) {
        replayedTo = sequenceNr;
    }

    /**
     * Applies an entry, and returns whether it has an event. Throws whatever {@link TypeStorage#readEvent}, an upcast or
     * {@code apply} throws.
     */
    boolean apply(Envelope entry, long sequenceNr) {
        if (entry instanceof StoredEvent stored && !type.isGivenUp(behavior.id(), stored)) {
            behavior.replayEvent(type.readEvent(behavior.id(), entry));
        }
        List<StoredEvent> withheld = entry instanceof StoredEvent ? List.of() : ErasureEntries.eventsIn(entry);
        for (int index = 0; index < withheld.size(); index++) {
            behavior.replayEvent(type.readEvent(behavior.id(), withheld.get(index)));
        }
        replayedTo = sequenceNr;
        return entry instanceof StoredEvent || !withheld.isEmpty();
    }
}
