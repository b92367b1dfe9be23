package dev.muster.persistence.reading;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The event log of one of Muster's own stores, as consumers read it. It has the guarantees and the offsets of an
 * {@link EventLog}, and two more kinds of items, which are told apart by their payload.
 *
 * <p>An event whose stored bytes cannot be deserialized has an {@link Undecodable} payload, so that it can be named and
 * skipped. It does not fail the stream.
 *
 * <p>An erasure has the payload {@link Erasure#INSTANCE} and the sequence number at which the generation ended. It
 * follows every delivered event of that generation and precedes every event of the next one, whether the reader was
 * behind or up to date. Like an event, it may be delivered again. A reader that asks for erasures gets no gap for the
 * events that an erasure has deleted. A reader that does not ask sees no
 * difference from a log without erasures.
 */
public interface ConsumerLog extends EventLog {
    /** The payload of an erasure. */
    enum Erasure {
        INSTANCE
    }

    /** The payload of an event that is damaged, or whose serializer has failed. */
    record Undecodable(Throwable cause) {}

    /** The items of an entity type whose slices are in both {@code slices} and {@code stripe}. */
    record Selection(String entityType, Slices slices, SliceStripe stripe, boolean includesErasures) {
        public static Selection ofSlices(String entityType, Slices slices, boolean includesErasures) {
            return new Selection(entityType, slices, SliceStripe.ALL, includesErasures);
        }

        /** Selects every {@code stripes}-th slice, like {@link EventLog#stripe}. */
        public static Selection ofStripe(String entityType, int stripe, int stripes, boolean includesErasures) {
            return new Selection(entityType, Slices.ALL, new SliceStripe(stripe, stripes), includesErasures);
        }
    }

    /**
     * Returns a live stream of the selected items. It fails with an {@link IllegalStateException} that names the remedy
     * if erasures are selected and the store cannot record them.
     */
    Source<EntityEvent<Object>, NotUsed> follow(Selection selection, EventOffset after);

    /**
     * Like {@link #follow}, for a reader that needs low latency. Items that are read together come in one list, and the
     * store may be polled more often while items keep arriving.
     */
    default Source<List<EntityEvent<Object>>, NotUsed> followClosely(Selection selection, EventOffset after) {
        return follow(selection, after).map(List::of);
    }

    /**
     * Returns for how long stored events have been kept from reaching any stream, or zero if the log is not stalled.
     * Does not block.
     */
    default Duration stalledFor() {
        return Duration.ZERO;
    }

    /** Returns whether a stream can contain items that another stream has delivered before the starting offset. */
    default boolean repeatsEarlierItems() {
        return false;
    }
}
