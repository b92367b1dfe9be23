package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entityapi.protocol.SnapshotSchema.Usability;
import dev.muster.entityapi.schema.UnreadComponent;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Determines which snapshot an entity recovers from, and which slot its new snapshots go to. That is the slot that has
 * a snapshot with the current schema and code, or else the one with the older snapshot, so that another release's
 * snapshots survive. After recovery, and once no other release is running, new snapshots go to the first slot, which every
 * release reads.
 *
 * @param startSnapshot the snapshot to start from; null to replay all events
 * @param slot the slot for new snapshots
 * @param isOwnSlot whether that slot holds a snapshot with the current schema
 * @param hasOtherCode whether a snapshot would be usable if other code had not computed it
 * @param unusedSnapshotsUpTo the highest sequence number of a snapshot that was not chosen; 0 if there is none
 * @param hasForeignSnapshots whether the other slot holds a snapshot
 * @param unreadField a newer release's Protobuf field that makes a snapshot unusable; null if there is none
 */
record RecoveryPlan(
        @Nullable Candidate startSnapshot,
        SnapshotSlot slot,
        boolean isOwnSlot,
        boolean hasOtherCode,
        long unusedSnapshotsUpTo,
        boolean hasForeignSnapshots,
        @Nullable UnreadComponent unreadField) {
    /** The plan for an entity without snapshots. */
    static final RecoveryPlan ALL_EVENTS = new RecoveryPlan(null, SnapshotSlot.FIRST, false, false, 0, false, null);

    /**
     * The newest snapshot in one slot.
     *
     * @param isOfOtherCode see {@link dev.muster.entityapi.protocol.ApplyCode#differsFrom}
     * @param state the state, converted to the current schema; null if the snapshot is unusable
     * @param deliveryState the delivery state stored with it
     * @param isPartial see {@link dev.muster.entityapi.protocol.SnapshotSchema#isPartial}
     * @param unreadField a newer release's Protobuf field that makes it unusable; null if there is none
     */
    record Candidate(
            SnapshotSlot slot,
            long sequenceNr,
            Usability usability,
            boolean isOfOtherCode,
            @Nullable Object state,
            DeliveryRecord deliveryState,
            boolean isPartial,
            @Nullable UnreadComponent unreadField) {
        /** Returns whether the snapshot has the current schema and code. */
        boolean isCurrent() {
            return usability == Usability.USABLE && !isOfOtherCode;
        }
    }

    /** Which snapshots an attempt to recover accepts. It accepts more whenever an attempt has found events missing. */
    enum Tolerance {
        /** Only those that a replay of the events would reproduce. */
        NONE,
        OTHER_CODE,
        /** Also those with another schema, if they have all the required fields. */
        OTHER_SCHEMA;

        /** Returns the tolerance of the attempt that follows one with this tolerance and a plan. */
        Tolerance after(RecoveryPlan plan) {
            return this == NONE && plan.hasOtherCode() ? OTHER_CODE : OTHER_SCHEMA;
        }

        private boolean accepts(Candidate candidate) {
            return switch (this) {
                case NONE -> isUsable(candidate) && !candidate.isOfOtherCode();
                case OTHER_CODE -> isUsable(candidate);
                case OTHER_SCHEMA -> candidate.usability() != Usability.UNUSABLE;
            };
        }
    }

    /** Chooses among the snapshots that were found. */
    static RecoveryPlan of(List<Candidate> candidates, Tolerance tolerance) {
        Candidate startSnapshot = newest(candidates, tolerance::accepts);
        Candidate current = newest(candidates, Candidate::isCurrent);
        SnapshotSlot slot = current == null ? slotWithOlderSnapshot(candidates) : current.slot();
        long unusedSnapshotsUpTo = candidates.stream()
                .filter(candidate -> startSnapshot == null || candidate.slot() != startSnapshot.slot())
                .mapToLong(Candidate::sequenceNr)
                .max()
                .orElse(0);
        return new RecoveryPlan(
                startSnapshot,
                slot,
                candidates.stream()
                        .anyMatch(candidate -> candidate.slot() == slot && candidate.usability() == Usability.USABLE),
                candidates.stream().anyMatch(candidate -> candidate.isOfOtherCode() && isUsable(candidate)),
                unusedSnapshotsUpTo,
                candidates.stream().anyMatch(candidate -> candidate.slot() != slot),
                candidates.stream()
                        .map(Candidate::unreadField)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null));
    }

    /** Returns the sequence number of the last event that need not be replayed. */
    long replayAfterNr() {
        return startSnapshot == null ? 0 : startSnapshot.sequenceNr();
    }

    boolean startsFromCurrentSnapshot() {
        return startSnapshot != null && startSnapshot.isCurrent();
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
        // A partial snapshot is replaced first, because no release of this version can use it.
        return newest == null || newest.isPartial() ? 0 : newest.sequenceNr();
    }

    private static @Nullable Candidate newest(List<Candidate> candidates, Predicate<Candidate> condition) {
        return candidates.stream()
                .filter(condition)
                .max(Comparator.comparingLong(Candidate::sequenceNr))
                .orElse(null);
    }
}
