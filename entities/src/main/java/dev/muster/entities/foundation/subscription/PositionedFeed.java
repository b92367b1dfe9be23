package dev.muster.entities.foundation.subscription;

import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import org.jspecify.annotations.Nullable;

/** A feed that stays a feed after {@link #after}, so that a stream of it can be resumed at a later position. */
public interface PositionedFeed<T> extends Feed<T> {
    /** Returns the position that was given to {@link #after}, or null if the feed starts from now. */
    @Nullable
    FeedPosition start();

    /**
     * Returns whether the sequence numbers of two positions can be compared. Those of an entity's events can in all
     * epochs, which are even, because a restore keeps the numbers of the events that survive it.
     */
    static boolean areComparable(FeedPosition one, FeedPosition other) {
        return one.epoch() == other.epoch() || (one.epoch() % 2 == 0 && other.epoch() % 2 == 0);
    }
}
