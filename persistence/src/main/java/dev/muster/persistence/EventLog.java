package dev.muster.persistence;

import dev.muster.persistence.plugin.SliceStripe;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Reads what all entities of a type have stored, to build views, reports and messages to others from it. Each journal of ours has one;
 * it is named by {@code event-log} in the journal's configuration.
 *
 * <p>What every log promises:
 * <ul>
 *   <li>The events of one entity come in the order of their sequence numbers, each after the one before it. Events of different
 *       entities come in an order that may be another when they are read again.
 *   <li>Every event comes at least once to a reader who goes on from the offset of the last event that it has dealt with. Some come again,
 *       be they old or new; their sequence numbers are not above the last one that the reader has had of the entity.
 *   <li>Events that are deleted before they were read show as a {@linkplain EntityEvent#isGap gap}. Deleting stored replies, messages and
 *       reminders causes no gap.
 *   <li>It is read no faster than the reader asks for more.
 * </ul>
 */
public interface EventLog {
    /**
     * The events of a type, and whatever is stored later: the stream does not end by itself. It fails when the store does, and when
     * the offset is not one of this store; what wants to go on then starts it again from its last offset.
     *
     * @param entityType what stands before the {@code |} in persistence ids
     */
    Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after);

    /**
     * Returns the events of every {@code stripes}-th slice, beginning with slice {@code stripe}; otherwise like {@link #events}. Ids that
     * differ only in their last digits have neighboring slices, so stripes divide them among readers more evenly than ranges do.
     *
     * @param stripe from 0 to {@code stripes - 1}
     * @param stripes from 1 to 1024
     * @throws IllegalArgumentException if either is out of range
     */
    default Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        SliceStripe selected = new SliceStripe(stripe, stripes);
        return events(entityType, Slices.ALL, after).filter(event -> selected.contains(event.persistenceId()));
    }

    /**
     * The log of the journal that an actor system uses by default.
     *
     * @throws IllegalStateException if that journal has none
     */
    static EventLog of(ClassicActorSystemProvider system) {
        return EventLogExtension.of(system);
    }
}
