package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.IndexedEventReader.Part;
import dev.muster.persistence.cassandra.index.CassandraOffset;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexFollower;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The event log of the Cassandra journal. Obtain it with {@link EventLog#of}.
 *
 * <p>The stream finds the seconds in which the entity type has stored events ({@link IndexFollower}), loads their index
 * entries, and then loads the events ({@link IndexedEventReader}). The last two steps run in parallel and preserve
 * order. The stream lags by about a second, because a second must be over before it can be read.
 */
public final class CassandraEventLog implements ConsumerLog {
    private static final int PARALLEL_SECONDS = 16;

    /**
     * How many index entries a stream loads concurrently if it reads only some of the entities. The limit is low
     * because a consumer runs 16 such streams in parallel, and every entry in flight holds its payloads in memory.
     */
    private static final int PARALLEL_ENTRIES_PER_STRIPE = 8;

    private static final int PARALLEL_ENTRIES = 32;
    private static final int MAX_PREFETCHED_BYTES = 128 << 10;
    private static final int MAX_PART_BYTES = 1 << 20;
    private static final int MAX_REQUESTS_PER_NODE = 64;
    private static final Duration IDLE_CLOSE_INTERVAL = Duration.ofMinutes(1);

    /** How many entities a stream tracks for deduplication. Events of an evicted entity may be delivered again. */
    private static final int MAX_TRACKED_ENTITIES = 100_000;

    private final CassandraSession session;
    private final StoreClock clock;
    private final EventIndexTables index;
    private final IndexEntryCache entryCache;
    private final IndexedEventReader eventReader;
    private final Map<String, IndexFollower> followers = new ConcurrentHashMap<>();

    /**
     * Creates an event log on the actor system's Cassandra session. {@link EventLog#of} calls this constructor by
     * reflection.
     */
    public CassandraEventLog(ExtendedActorSystem system) {
        this(system, StoreClock.of(system));
    }

    CassandraEventLog(ExtendedActorSystem system, StoreClock clock) {
        this.session = CassandraSession.of(system);
        this.clock = clock;
        this.index = new EventIndexTables(session);
        RequestLimiter limiter = new RequestLimiter(MAX_REQUESTS_PER_NODE, session.executor());
        this.entryCache = new IndexEntryCache(key ->
                limiter.run(() -> index.readEntries(key.type(), key.second(), key.slices(), key.includesErasures())));
        this.eventReader = new IndexedEventReader(session, SerializationExtension.get(system), index, clock, limiter);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
        return events(entityType, slices, SliceStripe.ALL, after);
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> stripe(String entityType, int stripe, int stripes, EventOffset after) {
        return events(entityType, Slices.ALL, new SliceStripe(stripe, stripes), after);
    }

    /** A recovery indexes the entity's last write again. */
    @Override
    public boolean repeatsEarlierItems() {
        return true;
    }

    @Override
    public Source<EntityEvent<Object>, NotUsed> follow(Selection selection, EventOffset after) {
        return stream(
                selection,
                after,
                (store, entry, maxBytes) -> eventReader.read(store, entry, selection.includesErasures(), maxBytes));
    }

    private Source<EntityEvent<Object>, NotUsed> events(
            String entityType, Slices slices, SliceStripe stripe, EventOffset after) {
        return stream(new Selection(entityType, slices, stripe, false), after, this::loadEvents);
    }

    private Source<EntityEvent<Object>, NotUsed> stream(Selection selection, EventOffset after, Loader loader) {
        String entityType = selection.entityType();
        SliceStripe stripe = selection.stripe();
        AtomicBoolean areWritesLarge = new AtomicBoolean();
        return Source.completionStage(clock.whenMeasured().thenCompose(measured -> session.storeIdentity()))
                .flatMapConcat(store -> Source.completionStage(parseStartOffset(store, after))
                        .flatMapConcat(start -> streamSecondsWithIndexEntries(entityType, start.second())
                                .mapAsync(
                                        PARALLEL_SECONDS,
                                        second -> entryCache.get(new IndexEntryCache.Key(
                                                entityType, second, selection.slices(), selection.includesErasures())))
                                .mapConcat(entries -> entries)
                                .filter(entry ->
                                        !entry.isEarlierInSameSecond(start) && stripe.contains(entry.persistenceId()))
                                .mapAsync(
                                        stripe.equals(SliceStripe.ALL)
                                                        && selection.slices().equals(Slices.ALL)
                                                ? PARALLEL_ENTRIES
                                                : PARALLEL_ENTRIES_PER_STRIPE,
                                        entry -> prefetch(loader, store, entry, areWritesLarge))
                                .flatMapConcat(part -> streamFrom(part, loader, store, areWritesLarge))
                                .statefulMapConcat(() -> newDeduplicator(start))));
    }

    private interface Loader {
        CompletableFuture<Part> load(StoreIdentity store, IndexEntry entry, long maxBytes);
    }

    /**
     * Loads a small write ahead of its turn. A large one is dropped again, and those that follow it are not even tried.
     */
    private static CompletableFuture<Part> prefetch(
            Loader loader, StoreIdentity store, IndexEntry entry, AtomicBoolean areWritesLarge) {
        Part postponed = new Part(List.of(), 0, entry);
        return areWritesLarge.get()
                ? completedFuture(postponed)
                : loader.load(store, entry, MAX_PREFETCHED_BYTES)
                        .thenApply(part -> part.bytes() < MAX_PREFETCHED_BYTES ? part : postponed);
    }

    /** Emits the events of a part, and loads the rest of its write as they are consumed. */
    private static Source<EntityEvent<Object>, NotUsed> streamFrom(
            Part part, Loader loader, StoreIdentity store, AtomicBoolean areWritesLarge) {
        if (part.rest() == null) {
            return Source.from(part.events());
        }
        return Source.<Optional<IndexEntry>, List<EntityEvent<Object>>>unfoldAsync(
                        Optional.of(part.rest()),
                        rest -> rest.isEmpty()
                                ? completedFuture(Optional.empty())
                                : loader.load(store, rest.get(), MAX_PART_BYTES).thenApply(next -> {
                                    areWritesLarge.set(next.bytes() >= MAX_PREFETCHED_BYTES);
                                    return Optional.of(Pair.create(Optional.ofNullable(next.rest()), next.events()));
                                }))
                .mapConcat(events -> events);
    }

    private Source<Long, NotUsed> streamSecondsWithIndexEntries(String entityType, long fromSecond) {
        IndexFollower follower = followers.computeIfAbsent(
                entityType, type -> new IndexFollower(index, clock, type, IDLE_CLOSE_INTERVAL));
        return Source.<Long, List<Long>>unfoldAsync(
                        fromSecond,
                        next -> follower.nextReadableSeconds(next)
                                .thenApply(found -> Optional.of(Pair.create(found.next(), found.nonEmpty()))))
                .mapConcat(seconds -> seconds);
    }

    CompletableFuture<List<IndexEntry>> loadIndexEntries(String entityType, long second, Slices slices) {
        return entryCache.get(new IndexEntryCache.Key(entityType, second, slices, false));
    }

    /** Loads events and gaps, and fails if an event cannot be deserialized. */
    CompletableFuture<Part> loadEvents(StoreIdentity store, IndexEntry entry, long maxBytes) {
        return eventReader.read(store, entry, false, maxBytes).thenCompose(part -> {
            for (EntityEvent<Object> event : part.events()) {
                if (!event.isGap() && event.event() instanceof Undecodable undecodable) {
                    return failedFuture(undecodable.cause());
                }
            }
            return completedFuture(part);
        });
    }

    static CompletableFuture<CassandraOffset> parseStartOffset(StoreIdentity store, EventOffset after) {
        if (after.equals(EventOffset.START)) {
            return completedFuture(new CassandraOffset(store.identity(), store.createdSecond(), "", 0));
        }
        try {
            CassandraOffset offset = CassandraOffset.parse(after);
            return offset.storeId().equals(store.identity())
                    ? completedFuture(offset)
                    : failedFuture(
                            new IllegalArgumentException(
                                    "The offset [" + after.text()
                                            + "] belongs to another store. If another cluster runs a SQL consumer with this name on the same database, rename this one. Otherwise reset the projections and read from the start."));
        } catch (IllegalArgumentException invalidOffset) {
            return failedFuture(invalidOffset);
        }
    }

    /**
     * Returns a stateful function that drops events this stream has already delivered, because some events are indexed
     * twice.
     */
    private static Function<EntityEvent<Object>, Iterable<EntityEvent<Object>>> newDeduplicator(CassandraOffset start) {
        Map<String, Long> lastDelivered = new LastDeliveredCache();
        lastDelivered.put(start.persistenceId(), start.sequenceNr());
        return event -> {
            if (event.sequenceNr() <= lastDelivered.getOrDefault(event.persistenceId(), 0L)) {
                return List.of();
            }
            lastDelivered.put(event.persistenceId(), event.sequenceNr());
            return List.of(event);
        };
    }

    /** An LRU map from persistence id to the last delivered sequence number. */
    private static final class LastDeliveredCache extends LinkedHashMap<String, Long> {
        LastDeliveredCache() {
            super(16, 0.75f, true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > MAX_TRACKED_ENTITIES;
        }
    }
}
