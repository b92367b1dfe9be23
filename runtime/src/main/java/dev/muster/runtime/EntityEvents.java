package dev.muster.runtime;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.bridge.StoredEventNames;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A query over the stored events of all entities of one type, for building projections, reports and integrations.
 * Obtain it from {@link Node#eventsOf}.
 *
 * <pre>{@code
 * EventOffset known = new EventOffset(table.offset());          // EventOffset.START at first
 * node.eventsOf(Counter.class).after(known).runForeach(
 *         added -> table.add(added.entityId(), added.sequenceNr(), added.event().by(), added.offset().text()),
 *         node.system());
 * }</pre>
 *
 * <p>The stream runs on Pekko's default dispatcher, which the journal also uses. Give a blocking stage its own
 * dispatcher with {@code ActorAttributes.dispatcher}, or use a consumer, which has its own threads.
 *
 * <p>Each event is delivered at least once, and the events of one entity arrive in order; {@link EventLog} lists all
 * guarantees. To process each event exactly once, store its offset and sequence number in the same transaction as your
 * result, and skip any event whose sequence number is not above the one stored for its entity.
 *
 * <p>This class is immutable.
 *
 * @param <V> the event type
 */
public final class EntityEvents<V> {
    private final EventLog log;
    private final Supplier<StoreReader> openReader;
    private final Sharding sharding;
    private final Class<?> type;
    private final Slices slices;

    EntityEvents(EventLog log, Supplier<StoreReader> openReader, Sharding sharding, Class<?> type, Slices slices) {
        this.log = log;
        this.openReader = openReader;
        this.sharding = sharding;
        this.type = type;
        this.slices = slices;
    }

    /**
     * Returns a query that is restricted to the entities in the given slices, so that several readers can divide the
     * work. For example, {@code in(Slices.share(0, 3))} selects the first of three parts. By default, a query covers
     * all slices.
     */
    public EntityEvents<V> in(Slices selectedSlices) {
        return new EntityEvents<>(log, openReader, sharding, type, selectedSlices);
    }

    /**
     * Returns the events that are stored from now on. "Now" is fixed during this call, which blocks while it reads the
     * store, and not when the stream starts to run. Each run of the stream starts from the same point.
     *
     * <p>The stream contains every event whose write begins after this method has returned, on any node. A write that
     * is concurrent with the call may or may not be included. On SQLite and PostgreSQL, the stream starts after the
     * events that were acknowledged before the call, except that PostgreSQL may include some that another node is still
     * adding to the event log. On Cassandra, whose index has a resolution of one second, it also includes the events of
     * up to about two seconds before the call.
     *
     * <p>To continue after a failure, pass the offset of the last event to {@link #after}.
     *
     * @throws IllegalStateException if the store cannot be read
     */
    public Source<EntityEvent<V>, NotUsed> fromNow() {
        try (StoreReader reader = openReader.get()) {
            return after(reader.currentOffset());
        }
    }

    /**
     * Returns the events stored after {@code offset}, including future ones; the stream ends only when it fails. Stored
     * replies, messages and reminders are left out, and deleting them causes no {@linkplain EntityEvent#isGap gap}.
     */
    @SuppressWarnings("unchecked") // the protocol of an entity type with events V decodes only values of V
    public Source<EntityEvent<V>, NotUsed> after(EventOffset offset) {
        return log.events(sharding.storedName(type), slices, offset)
                .filter(stored -> stored.isGap() || sharding.isStoredEvent(stored.event()))
                .map(stored -> {
                    EntityEvent<V> decoded =
                            stored.map(event -> (V) sharding.storedEvent(type, stored.entityId(), event));
                    return decoded.isGap() ? decoded : decoded.withContext(StoredEventNames.contextOf(stored.event()));
                });
    }
}
