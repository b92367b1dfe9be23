package dev.muster.sharding.storage;

import dev.muster.sharding.codec.StateForm.Use;
import dev.muster.sharding.delivery.LedgerPart;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * From which snapshot an entity recovers, and where its new ones go: to the place that has some of the present form, otherwise to the one whose
 * snapshot is older, so that those of another release stay. Once the state is there, and no other release serves, they go to the first place, where
 * every release looks: see {@link EventStorage#choosePlace}.
 *
 * @param start the snapshot to begin with; null for all events
 * @param place where new snapshots go
 * @param othersTo up to which sequence number there are snapshots that are not used; 0 if there are none
 * @param hasForeign whether the other place has some
 */
record RecoveryPlan(@Nullable Found start, SnapshotPlace place, long othersTo, boolean hasForeign) {
    /** For an entity without snapshots. */
    static final RecoveryPlan ALL_EVENTS = new RecoveryPlan(null, SnapshotPlace.FIRST, 0, false);

    /**
     * The newest snapshot of a place.
     *
     * @param state what it says in the present form; null if it is of no use
     * @param ledger what else the entity remembered then
     */
    record Found(
            SnapshotPlace place,
            long sequenceNr,
            Use use,
            @Nullable Object state,
            LedgerPart ledger) {}

    /**
     * Chooses among what was found.
     *
     * @param areEventsGone events are missing that the best snapshot needs, so one must do that would be made anew otherwise
     */
    static RecoveryPlan of(List<Found> found, boolean areEventsGone) {
        Found start = newest(found, each -> areEventsGone ? each.use() != Use.NEVER : isGood(each));
        Found own = newest(found, each -> each.use() == Use.AS_IT_IS);
        SnapshotPlace place = own == null ? olderPlace(found) : own.place();
        long othersTo = found.stream()
                .filter(each -> start == null || each.place() != start.place())
                .mapToLong(Found::sequenceNr)
                .max()
                .orElse(0);
        return new RecoveryPlan(start, place, othersTo, found.stream().anyMatch(each -> each.place() != place));
    }

    /** The last event that it need not replay. */
    long startsAfter() {
        return start == null ? 0 : start.sequenceNr();
    }

    /** Whether it begins with a snapshot of the present form. */
    boolean isFromOwn() {
        return start != null && start.use() == Use.AS_IT_IS;
    }

    private static boolean isGood(Found found) {
        return found.use() == Use.AS_IT_IS || found.use() == Use.CONVERTED;
    }

    private static SnapshotPlace olderPlace(List<Found> found) {
        return newestIn(found, SnapshotPlace.FIRST) <= newestIn(found, SnapshotPlace.SECOND)
                ? SnapshotPlace.FIRST
                : SnapshotPlace.SECOND;
    }

    private static long newestIn(List<Found> found, SnapshotPlace place) {
        Found newest = newest(found, each -> each.place() == place);
        return newest == null ? 0 : newest.sequenceNr();
    }

    private static @Nullable Found newest(List<Found> found, Predicate<Found> condition) {
        return found.stream()
                .filter(condition)
                .max(Comparator.comparingLong(Found::sequenceNr))
                .orElse(null);
    }
}
