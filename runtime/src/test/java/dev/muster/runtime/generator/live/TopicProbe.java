package dev.muster.runtime.generator.live;

import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Flow;
import java.util.function.IntPredicate;

/** Checks that a subscriber gets each accepted message in order, or a gap in its place. */
final class TopicProbe extends Probe<Update<Integer>> {
    private final TopicHistory history;
    private final IntPredicate isStampCommitted;

    /** The messages, and the reasons of the gaps between them. */
    private final List<Object> received = new ArrayList<>();

    private FeedPosition position;

    /** The messages up to this one were published before the subscription had started. */
    private int lastOptional;

    private int lastFromTest;

    TopicProbe(Set<LivePath> reached, PlantedFault fault, TopicHistory history, IntPredicate isStampCommitted) {
        super(reached, fault);
        this.history = history;
        this.isStampCommitted = isStampCommitted;
    }

    @Override
    Flow.Publisher<Update<Integer>> open() {
        return position == null ? history.topic : history.topic.after(position);
    }

    @Override
    void check(Update<Integer> update) {
        require(
                (update instanceof Update.Started<?>) == (position == null),
                "Exactly a subscriber from now must begin with Started",
                update);
        if (update instanceof Update.Started<?>) {
            lastOptional = history.lastPublished;
        } else if (update instanceof Update.Gap<Integer> gap && fault != PlantedFault.MESSAGE_GAP_HIDDEN) {
            checkGap(gap);
        } else if (update instanceof Update.Item<Integer> item
                && !(fault == PlantedFault.MESSAGE_DROPPED && item.value() == 3)) {
            checkItem(item);
        }
        position = update.position();
    }

    private void checkGap(Update.Gap<Integer> gap) {
        boolean hasMoved = gap.position().epoch() != position.epoch();
        require(
                hasMoved
                        ? gap.reason() == Update.GapReason.OWNER_CHANGED
                        : gap.reason() == Update.GapReason.FELL_BEHIND
                                && gap.position().sequenceNr() > position.sequenceNr(),
                "A gap must have the right reason",
                gap);
        reached.add(hasMoved ? LivePath.TOPIC_OWNER_CHANGED : LivePath.TOPIC_SUBSCRIBER_FELL_BEHIND);
        received.add(gap.reason());
    }

    private void checkItem(Update.Item<Integer> item) {
        Integer message = item.value();
        require(
                item.position().equals(new FeedPosition(position.epoch(), position.sequenceNr() + 1)),
                "A position must not be skipped without a gap",
                item);
        require(
                history.messages
                        .computeIfAbsent(item.position(), first -> message)
                        .equals(message),
                "All subscribers must see the same order",
                item);
        require(!received.contains(message), "A message must not be repeated", item);
        if (message < 0) {
            require(isStampCommitted.test(-message), "An entity's message must follow its commit", item);
            reached.add(LivePath.TOPIC_MESSAGE_FROM_AN_ENTITY);
        } else {
            require(message > lastFromTest, "The messages of one publisher must keep their order", item);
            lastFromTest = message;
        }
        received.add(message);
    }

    @Override
    void requireCaughtUp() {
        require(position != null, "A subscriber must start");
        for (Integer message : history.accepted.tailSet(lastOptional, false)) {
            if (!received.contains(message)) {
                require(hasGapInPlaceOf(message), "An accepted message must arrive or be covered by a gap", message);
                reached.add(LivePath.TOPIC_MESSAGE_LOST_IN_A_GAP);
            }
        }
    }

    private boolean hasGapInPlaceOf(int message) {
        boolean hasGap = false;
        for (Object element : received) {
            if (!(element instanceof Integer other)) {
                hasGap = true;
            } else if (other > message) {
                break;
            } else if (other > 0) {
                hasGap = false;
            }
        }
        return hasGap;
    }

    @Override
    public String toString() {
        return "the subscriber of [" + history.topic.name() + "] at " + position + " with " + received;
    }
}
