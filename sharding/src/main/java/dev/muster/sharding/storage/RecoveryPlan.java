package dev.muster.sharding.storage;

import dev.muster.sharding.codec.SnapshotSchema.Usability;
import dev.muster.sharding.delivery.DeliveryRecord;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * From which snapshot an entity recovers, and where its new ones go: to the place that has some of the present form, otherwise to the one whose
 * snapshot is older, so that those of another release stay. Once the state is there, and no other release serves, they go to the first place, where
 * every release looks: see {@link EventStorage#returnToFirstSlotIfPossible}.
 *
 * @param startSnapshot the snapshot to begin with; null for all events
 * @param slot where new snapshots go
 * @param unusedSnapshotsUpTo up to which sequence number there are snapshots that are not used; 0 if there are none
 * @param hasForeignSnapshots whether the other place has some
 */
record RecoveryPlan(
        @Nullable Candidate startSnapshot, SnapshotSlot slot, long unusedSnapshotsUpTo, boolean hasForeignSnapshots) {
    /** For an entity without snapshots. */
    static final RecoveryPlan ALL_EVENTS = new RecoveryPlan(null, SnapshotSlot.FIRST, 0, false);

    /**
     * The newest snapshot of a place.
     *
     * @param state what it says in the present form; null if it is of no use
     * @param deliveryState what else the entity remembered then
     */
    record Candidate(
            SnapshotSlot slot,
            long sequenceNr,
            Usability usability,
            @Nullable Object state,
            DeliveryRecord deliveryState) {}

    /**
     * Chooses among what was found.
     *
     * @param areEventsMissing events are missing that the best snapshot needs, so one must do that would be made anew otherwise
     */
    static RecoveryPlan of(List<Candidate> candidates, boolean areEventsMissing) {
        Candidate startSnapshot = newest(
                candidates,
                candidate -> areEventsMissing ? candidate.usability() != Usability.UNUSABLE : isUsable(candidate));
        Candidate currentSchema = newest(candidates, candidate -> candidate.usability() == Usability.USABLE);
        SnapshotSlot slot = currentSchema == null ? slotWithOlderSnapshot(candidates) : currentSchema.slot();
        long unusedSnapshotsUpTo = candidates.stream()
                .filter(candidate -> startSnapshot == null || candidate.slot() != startSnapshot.slot())
                .mapToLong(Candidate::sequenceNr)
                .max()
                .orElse(0);
        return new RecoveryPlan(
                startSnapshot,
                slot,
                unusedSnapshotsUpTo,
                candidates.stream().anyMatch(candidate -> candidate.slot() != slot));
    }

    /** The last event that it need not replay. */
    long replayAfterNr() {
        return startSnapshot == null ? 0 : startSnapshot.sequenceNr();
    }

    /** Whether it begins with a snapshot of the present form. */
    boolean startsFromCurrentSchema() {
        return startSnapshot != null && startSnapshot.usability() == Usability.USABLE;
    }

    private static boolean isUsable(Candidate candidate) {
        return candidate.usability() == Usability.USABLE || candidate.usability() == Usability.USABLE_AFTER_UPCAST;
    }

    private static SnapshotSlot slotWithOlderSnapshot(List<Candidate> candidates) {
        return newestSequenceNrIn(candidates, SnapshotSlot.FIRST) <= newestSequenceNrIn(candidates, SnapshotSlot.SECOND)
                ? SnapshotSlot.FIRST
                : SnapshotSlot.SECOND;
    }

    private static long newestSequenceNrIn(List<Candidate> candidates, SnapshotSlot slot) {
        Candidate newest = newest(candidates, candidate -> candidate.slot() == slot);
        return newest == null ? 0 : newest.sequenceNr();
    }

    private static @Nullable Candidate newest(List<Candidate> candidates, Predicate<Candidate> condition) {
        return candidates.stream()
                .filter(condition)
                .max(Comparator.comparingLong(Candidate::sequenceNr))
                .orElse(null);
    }
}
