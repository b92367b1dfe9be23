package dev.muster.persistence;

import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.CurrentHistory;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Streams the stored events of all entities of a type, for building projections, reports and messages to other systems.
 * Both of Muster's journals provide an event log; the {@code event-log} key of the journal's configuration names its
 * class.
 *
 * <pre>{@code
 * EventLog.of(system)
 *     .events("Order", Slices.ALL, EventOffset.START)
 *     .runForeach(event -> System.out.println(event.key()), system);
 * }</pre>
 *
 * <p>Every event log gives these guarantees:
 *
 * <ul>
 *   <li>The events of one entity arrive in the order of their sequence numbers. The order between different entities
 *       may change from one read to the next.
 *   <li>Delivery is at least once for a reader that resumes from the offset of the last event it has processed. Both
 *       old and recent events may be redelivered. A duplicate has a sequence number no higher than the last one
 *       received for that entity.
 *   <li>Events that were deleted before they were read appear as a {@linkplain EntityEvent#isGap gap}. Deleting stored
 *       replies, messages and reminders causes no gap.
 *   <li>The stream applies back-pressure: the store is read only as fast as the reader consumes.
 * </ul>
 */
public interface EventLog {
    /**
     * Returns a live stream of the events of an entity type: first the stored events, then new ones as they are
     * written. The stream never completes. It fails if the store fails, in which case you can restart it from the last
     * processed offset, and it fails with {@link IllegalArgumentException} if the offset does not belong to this store, or
     * follows events that a restore has lost.
     *
     * @param entityType the part of the persistence id before the {@code |}
     * @param slices the slices to read; {@link Slices#ALL} selects all entities
     * @param after the offset of the last processed event, or {@link EventOffset#START}
     */
    Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after);

    /**
     * Returns the events of every {@code stripes}-th slice, beginning with slice {@code stripe}; otherwise like
     * {@link #events}. Ids that differ only in their last digits have neighboring slices, so stripes divide them among
     * readers more evenly than ranges do.
     *
     * @param stripe the index of this reader, from 0 to {@code stripes - 1}
     * @param stripes the number of readers, from 1 to 1024
     * @throws IllegalArgumentException if either is out of range
     */
    default Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        SliceStripe selected = new SliceStripe(stripe, stripes);
        return events(entityType, Slices.ALL, after).filter(event -> selected.contains(event.persistenceId()));
    }

    /**
     * Returns the event log of the actor system's default journal.
     *
     * @throws IllegalStateException if that journal has no {@code event-log} setting, or the configured class cannot be
     *     instantiated
     */
    static EventLog of(ClassicActorSystemProvider system) {
        return CurrentHistory.qualify(system, EventLogExtension.of(system));
    }
}
