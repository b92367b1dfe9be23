package dev.muster.runtime;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.sharding.Sharding;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The events of one entity type, to build views, reports and messages to others from them.
 *
 * <pre>{@code
 * EventOffset known = new EventOffset(table.offset());          // EventOffset.START at first
 * node.eventsOf(Counter.class).after(known).runForeach(
 *         added -> table.add(added.entityId(), added.sequenceNr(), added.event().by(), added.offset().text()),
 *         node.system());
 * }</pre>
 *
 * <p>The stream runs on Pekko's default dispatcher, as the journal does. Give a stage that blocks its own dispatcher with {@code
 * ActorAttributes.dispatcher}, or use a consumer, which has its own threads.
 *
 * <p>Each event comes at least once, those of one entity in their order; {@link EventLog} has all promises. In the transaction that keeps what
 * you make of an event, keep its offset and its sequence number, and pass over events of the entity that are not above that: so each counts
 * once. Immutable.
 *
 * @param <V> the events
 */
public final class EntityEvents<V> {
    private final EventLog log;
    private final Sharding sharding;
    private final Class<?> type;
    private final Slices slices;

    EntityEvents(EventLog log, Sharding sharding, Class<?> type, Slices slices) {
        this.log = log;
        this.sharding = sharding;
        this.type = type;
        this.slices = slices;
    }

    /** Those of some entities only, so that several readers can share the work: {@code in(Slices.share(0, 3))}. */
    public EntityEvents<V> in(Slices selectedSlices) {
        return new EntityEvents<>(log, sharding, type, selectedSlices);
    }

    /**
     * Returns the events stored after {@code offset}, including future ones; the stream ends only when it fails. Stored
     * replies, messages and reminders are left out, and deleting them causes no {@linkplain EntityEvent#isGap gap}.
     */
    @SuppressWarnings("unchecked") // the protocol of an entity type with events V decodes nothing else
    public Source<EntityEvent<V>, NotUsed> after(EventOffset offset) {
        return log.events(sharding.storedName(type), slices, offset)
                .filter(stored -> stored.isGap() || sharding.isStoredEvent(stored.event()))
                .map(stored -> stored.map(event -> (V) sharding.storedEvent(type, event)));
    }
}
