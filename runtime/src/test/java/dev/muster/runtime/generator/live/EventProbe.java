package dev.muster.runtime.generator.live;

import dev.muster.sharding.Feed;
import dev.muster.sharding.Update;
import java.util.Set;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/** Checks that a follower gets each committed event once, and a gap only for events that the store no longer has. */
final class EventProbe extends Probe<Update<Ledger.Stamped>> {
    /** The position of a follower that starts from now and has not had its first element. */
    static final long NOW = -1;

    private final Commits commits;
    private final Supplier<Feed<Ledger.Stamped>> feed;
    private final boolean deletesEvents;
    private long position;

    EventProbe(
            Set<LivePath> reached,
            PlantedFault fault,
            Commits commits,
            Supplier<Feed<Ledger.Stamped>> feed,
            long start,
            boolean deletesEvents) {
        super(reached, fault);
        this.commits = commits;
        this.feed = feed;
        this.position = start;
        this.deletesEvents = deletesEvents;
        reached.add(start == NOW ? LivePath.FOLLOWER_FROM_NOW : LivePath.FOLLOWER_FROM_A_NUMBER);
    }

    @Override
    Flow.Publisher<Update<Ledger.Stamped>> open() {
        return position == NOW ? feed.get() : feed.get().after(position);
    }

    @Override
    void check(Update<Ledger.Stamped> update) {
        commits.update();
        boolean isItem = update instanceof Update.Item<?>;
        if (fault == PlantedFault.EVENT_REPEATED && isItem) {
            checkUpdate(update);
        }
        if (fault == PlantedFault.EVENT_REPLACED_BY_GAP && isItem) {
            checkUpdate(new Update.Gap<>(update.position(), Update.GapReason.DELETED));
        } else if (!(fault == PlantedFault.EVENT_DROPPED && update.position().sequenceNr() == 2 && isItem)
                && !(fault == PlantedFault.EVENT_GAP_HIDDEN && update instanceof Update.Gap<?>)) {
            checkUpdate(update);
        }
    }

    private void checkUpdate(Update<Ledger.Stamped> update) {
        long next = update.position().sequenceNr();
        require(next <= commits.highestSequenceNr(), "A follower must not be ahead of a commit", update);
        require(
                (update instanceof Update.Started<?>) == (position == NOW),
                "Exactly a follower from now must begin with Started",
                update);
        require(next > position, "An event must not be repeated", update);
        if (update instanceof Update.Item<Ledger.Stamped> item) {
            require(
                    Integer.valueOf(item.value().stamp()).equals(commits.events.get(next)),
                    "An event must be the committed one",
                    update,
                    commits.events);
            requireNothingMissedBefore(next);
        } else if (update instanceof Update.Gap<Ledger.Stamped> gap) {
            checkGap(gap.reason(), next);
        }
        position = next;
    }

    private void checkGap(Update.GapReason reason, long end) {
        require(
                commits.events.subMap(position, false, end, true).keySet().stream()
                        .noneMatch(commits::isStillStored),
                "A gap must not cover a stored event",
                end);
        boolean isErasure = reason == Update.GapReason.ERASED;
        require(
                isErasure
                        ? !commits.erasures.subSet(position, false, end, true).isEmpty()
                        : reason == Update.GapReason.DELETED
                                && deletesEvents
                                && commits.erasures
                                        .subSet(position, false, end, true)
                                        .isEmpty(),
                "A gap must have the right reason",
                reason,
                end,
                commits.erasures);
        reached.add(isErasure ? LivePath.FOLLOWER_SAW_AN_ERASURE : LivePath.FOLLOWER_MISSED_DELETED_EVENTS);
    }

    private void requireNothingMissedBefore(long end) {
        require(
                commits.events.subMap(position, false, end, false).isEmpty()
                        && commits.erasures.subSet(position, false, end, false).isEmpty(),
                "An event or an erasure must not be missed without a gap",
                end,
                commits.events,
                commits.erasures);
    }

    @Override
    void requireCaughtUp() {
        require(position != NOW, "A follower must start");
        requireNothingMissedBefore(Long.MAX_VALUE);
    }

    @Override
    public String toString() {
        return "the follower of " + commits + " at " + position;
    }
}
