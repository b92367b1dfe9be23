package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.FencedLog.Fencing;
import dev.muster.persistence.cassandra.index.Clock;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.EventIndex.Told;
import dev.muster.persistence.cassandra.index.Follower;
import dev.muster.persistence.cassandra.index.LogPlace;
import dev.muster.persistence.plugin.Stripe;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The log of the Cassandra journal: reads second after second which entities have stored something ({@link EventIndex}), and then their events.
 * It stays about a second behind, as a second has to be over before it is read ({@link Follower}).
 */
public final class CassandraEventLog implements EventLog {
    private static final int AT_ONCE = 8;
    /** Of how many entities a stream remembers what it gave last; of others an event may come again. */
    private static final int REMEMBERED = 100_000;

    private final Serialization serialization;
    private final CassandraSession session;
    private final Partitions partitions;
    private final EventIndexTables index;

    /** Uses the session of the actor system. For {@link EventLog#of}. */
    public CassandraEventLog(ExtendedActorSystem system) {
        this.serialization = SerializationExtension.get(system);
        this.session = CassandraSession.of(system);
        this.partitions = new CassandraPartitions(session);
        this.index = new EventIndexTables(session);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return events(entityType, slices, Stripe.ALL, after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return events(entityType, Slices.ALL, new Stripe(stripe, stripes), after);
    }

    private Source<EntityEvent<Object>, NotUsed> events(
            String entityType, Slices slices, Stripe stripe, EventOffset after) {
        Follower follower = new Follower(index, Clock.SYSTEM, entityType, slices);
        return Source.completionStage(session.store())
                .flatMapConcat(store -> Source.completionStage(start(store, after))
                        .flatMapConcat(
                                start -> Source.unfoldAsync(follower.from(start.second()), at -> next(follower, at))
                                        .mapConcat(told -> told)
                                        .filter(told -> !told.isBefore(start) && stripe.contains(told.persistenceId()))
                                        .mapAsync(AT_ONCE, told -> read(store, told))
                                        .mapConcat(events -> events)
                                        .statefulMapConcat(() -> firstTimesAfter(start))));
    }

    static CompletableFuture<LogPlace> start(StoreIdentity store, EventOffset after) {
        if (after.equals(EventOffset.START)) {
            return completedFuture(new LogPlace(store.identity(), store.madeSecond(), "", 0));
        }
        try {
            LogPlace place = LogPlace.of(after);
            return place.store().equals(store.identity())
                    ? completedFuture(place)
                    : failedFuture(
                            new IllegalArgumentException(
                                    "The offset [" + after.text()
                                            + "] is of another store; begin from the start, with views that are as empty as they were then."));
        } catch (IllegalArgumentException noOffset) {
            return failedFuture(noOffset);
        }
    }

    private static CompletableFuture<Optional<Pair<Follower.Place, List<Told>>>> next(
            Follower follower, Follower.Place at) {
        return follower.next(at).thenApply(step -> Optional.of(Pair.create(step.place(), step.told())));
    }

    /** The events; a gap in place of those that were deleted; nothing if they were never stored. */
    CompletableFuture<List<EntityEvent<Object>>> read(StoreIdentity store, Told told) {
        List<PersistentRepr> found = new ArrayList<>();
        Replay replay = new Replay(session, serialization, told.persistenceId(), Long.MAX_VALUE, found::add);
        FencedLog log =
                new FencedLog(told.persistenceId(), partitions, store.partitionEvents(), Fencing.EVERY_WRITE, () -> {});
        return log.partitionWith(told.first())
                .thenCompose(partition -> replay.run(partition, partition, told.first(), told.last()))
                .thenCompose(done -> found.isEmpty() || found.get(0).sequenceNr() > told.first()
                        ? log.deletedTo(told.first())
                        : completedFuture(0L))
                .thenCompose(deletedTo -> withoutRepeatedGap(told, events(store, told, found, deletedTo)));
    }

    /** A duplicate entry reports no gap, because the reader got the events or their gap from the original entry. */
    private CompletableFuture<List<EntityEvent<Object>>> withoutRepeatedGap(
            Told told, List<EntityEvent<Object>> events) {
        if (events.isEmpty() || !events.get(0).isGap()) {
            return completedFuture(events);
        }
        return index.isDuplicate(told)
                .thenApply(isDuplicate -> isDuplicate ? events.subList(1, events.size()) : events);
    }

    private static List<EntityEvent<Object>> events(
            StoreIdentity store, Told told, List<PersistentRepr> found, long deletedTo) {
        List<EntityEvent<Object>> events = new ArrayList<>();
        if (deletedTo >= told.first()) {
            long last = Math.min(deletedTo, told.last());
            events.add(new EntityEvent<>(
                    told.persistenceId(),
                    last,
                    Instant.ofEpochSecond(told.second()),
                    told.offset(store.identity(), last),
                    null));
        }
        for (PersistentRepr event : found) {
            if (event.sequenceNr() > deletedTo) {
                events.add(new EntityEvent<>(
                        told.persistenceId(),
                        event.sequenceNr(),
                        Instant.ofEpochMilli(event.timestamp()),
                        told.offset(store.identity(), event.sequenceNr()),
                        event.payload()));
            }
        }
        return events;
    }

    /** Passes over what this stream has given before: some events are indexed twice. */
    private static Function<EntityEvent<Object>, Iterable<EntityEvent<Object>>> firstTimesAfter(LogPlace start) {
        Map<String, Long> given = new Memory();
        given.put(start.persistenceId(), start.sequenceNr());
        return event -> {
            if (event.sequenceNr() <= given.getOrDefault(event.persistenceId(), 0L)) {
                return List.of();
            }
            given.put(event.persistenceId(), event.sequenceNr());
            return List.of(event);
        };
    }

    /** The last event that was given of each entity; forgets those that were asked for longest ago. */
    private static final class Memory extends LinkedHashMap<String, Long> {
        Memory() {
            super(16, 0.75f, true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > REMEMBERED;
        }
    }
}
