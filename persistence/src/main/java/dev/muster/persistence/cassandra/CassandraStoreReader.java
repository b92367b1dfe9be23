package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.CassandraOffset;
import dev.muster.persistence.cassandra.index.EventIndex.SecondsPage;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexFollower;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.SelectiveEventReader;
import dev.muster.persistence.reading.StoreReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Implements {@link StoreReader} without acquiring a fence. It reads the events of a type through a
 * {@link IndexFollower}, like any other reader of the event log.
 */
public final class CassandraStoreReader extends StoreReader implements SelectiveEventReader {
    private static final String EVENT_LOG_KEY = "muster.persistence.cassandra.journal.event-log";

    /**
     * The number of events at which a page of results ends. A page never splits an atomic write, and it ends earlier
     * once {@link #PAGE_TIME_LIMIT} has elapsed.
     */
    private static final int PAGE_EVENTS = 100;

    private static final int PAGE_BYTES = 4 << 20;
    private static final Duration PAGE_TIME_LIMIT = Duration.ofSeconds(3);

    private final ExtendedActorSystem system;
    private final Serialization serialization;
    private final CassandraSession session;
    private final PartitionStore partitions;

    public CassandraStoreReader(ExtendedActorSystem system) {
        this.system = system;
        this.serialization = SerializationExtension.get(system);
        this.session = CassandraSession.of(system);
        this.partitions = session.partitions();
    }

    @Override
    protected StateRecord readStateRecord(String persistenceId) {
        CassandraStates.StateRow row = await(CassandraStates.read(session, persistenceId));
        return new StateRecord(
                row.version().revision(), row.storedMillis(), row.state().deserialize(serialization));
    }

    @Override
    protected ScannedRows scanIds(String entityType, IdSource source, Optional<String> after, int maxRows) {
        long partitionEvents = await(session.storeIdentity()).eventsPerPartition();
        return await(new CassandraIdScan(session, partitionEvents, entityType, source).run(after, maxRows));
    }

    @Override
    protected String scanOrder() {
        return "token";
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String persistenceId) {
        Row row = await(session.bind(CassandraSnapshots.SELECT_SNAPSHOTS, persistenceId, 0L, Long.MAX_VALUE)
                        .thenCompose(query -> session.executeLargeRead(query.setPageSize(1))))
                .one();
        return Optional.ofNullable(row)
                .filter(newest ->
                        !await(CassandraSnapshots.isErased(session, persistenceId, newest.getLong("sequence_nr"))))
                .map(newest -> CassandraSnapshots.toSelectedSnapshot(serialization, persistenceId, newest));
    }

    @Override
    public long readHighestSequenceNr(String persistenceId) {
        return await(openLog(persistenceId).findAllWrites(1)).highestSequenceNr();
    }

    /**
     * Replays no further than the highest sequence number, which is the end of an atomic write. While a commit has
     * reached only one replica, one query may see it and the next may not, so missing events are read again after a
     * serial read has completed the commit. That read is not made every time, because it would contend with the owner.
     */
    @Override
    public void replay(
            String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer) {
        FencedLog log = openLog(persistenceId);
        Tail last = await(log.findAllWrites(fromSequenceNr));
        long to = Math.min(toSequenceNr, last.highestSequenceNr());
        AtomicLong next = new AtomicLong(Math.max(fromSequenceNr, last.head().deletedTo() + 1));
        replayUndeleted(log, last, next.get(), to, event -> {
            if (next.compareAndSet(event.sequenceNr(), event.sequenceNr() + 1)) {
                consumer.accept(event);
            }
        });
        if (next.get() <= to) {
            await(partitions.readHeadSerially(
                    new PartitionStore.PartitionKey(persistenceId, await(log.findPartitionNumber(next.get())))));
            replayUndeleted(log, await(log.findFinalWrites(next.get())), next.get(), to, consumer);
        }
    }

    private void replayUndeleted(FencedLog log, Tail last, long from, long to, Consumer<PersistentRepr> consumer) {
        CassandraReplay replay = new CassandraReplay(
                session, serialization, log.persistenceId(), Long.MAX_VALUE, withDeadline(consumer));
        await(replay.replayUpToTailOrFail(log, last, Math.max(from, last.head().deletedTo() + 1), to));
    }

    private FencedLog openLog(String persistenceId) {
        long partitionEvents = await(session.storeIdentity()).eventsPerPartition();
        return new FencedLog(persistenceId, partitions, partitionEvents);
    }

    @Override
    public EventOffset offsetAt(Instant time) {
        StoreIdentity store = await(session.storeIdentity());
        return CurrentHistory.of(system)
                .qualify(offsetAtStartOf(store, Math.max(store.createdSecond(), time.getEpochSecond())));
    }

    /** Starts one second before the current one, because a writer's estimate of the servers' time may lag that much. */
    @Override
    public EventOffset currentOffset() {
        StoreClock clock = StoreClock.of(system);
        await(clock.whenMeasured());
        return offsetAt(Instant.ofEpochMilli(clock.millis()).minusSeconds(1));
    }

    /**
     * Returns the next page of events, waiting for the current second to end if necessary. An offset in the future
     * yields an empty page, because reading a second of the event index closes it to writers.
     */
    @Override
    public EventPage readEvents(String entityType, EventOffset after) {
        return readPage(entityType, after, any -> true, PAGE_EVENTS);
    }

    @Override
    public EventPage readEvents(String entityType, EventOffset after, Predicate<String> persistenceIds) {
        return readPage(entityType, after, persistenceIds, Integer.MAX_VALUE);
    }

    private EventPage readPage(String entityType, EventOffset after, Predicate<String> persistenceIds, int maxEvents) {
        return CurrentHistory.of(system)
                .readPage(
                        after,
                        /* mayHaveMoved= */ true,
                        start -> readIndex(entityType, start, persistenceIds, maxEvents));
    }

    private EventPage readIndex(String entityType, EventOffset after, Predicate<String> persistenceIds, int maxEvents) {
        if (!system.settings().config().hasPath(EVENT_LOG_KEY)) {
            throw new IllegalStateException("Cannot read events by entity type, because " + EVENT_LOG_KEY + " is null");
        }
        StoreIdentity store = await(session.storeIdentity());
        CassandraOffset start = await(CassandraEventLog.parseStartOffset(store, after));
        StoreClock clock = StoreClock.of(system);
        await(clock.whenMeasured());
        long currentSecond = clock.millis() / 1000;
        if (start.second() > currentSecond) {
            return new EventPage(List.of(), after, false);
        }
        long endNanos = System.nanoTime() + PAGE_TIME_LIMIT.toNanos();
        CassandraEventLog log = new CassandraEventLog(system);
        IndexFollower follower = new IndexFollower(new EventIndexTables(session), clock, entityType, Duration.ZERO);
        List<EntityEvent<Object>> events = new ArrayList<>();
        long bytes = 0;
        long next = start.second();
        while (next <= currentSecond) {
            SecondsPage found = await(follower.nextReadableSeconds(next));
            for (long second : found.nonEmpty()) {
                for (IndexEntry entry : await(log.loadIndexEntries(entityType, second, Slices.ALL))) {
                    if (isAfter(entry, start) && persistenceIds.test(entry.persistenceId())) {
                        IndexedEventReader.Part write = await(log.loadEvents(store, entry, Long.MAX_VALUE));
                        events.addAll(write.events());
                        bytes += write.bytes();
                        if (events.size() >= maxEvents || bytes >= PAGE_BYTES || System.nanoTime() - endNanos >= 0) {
                            return new EventPage(
                                    dropAlreadyDelivered(start, events),
                                    entry.toEventOffset(store.identity(), entry.lastSequenceNr()),
                                    true);
                        }
                    }
                }
            }
            next = found.next();
            if (next > start.second() && System.nanoTime() - endNanos >= 0) {
                break;
            }
        }
        return new EventPage(dropAlreadyDelivered(start, events), offsetAtStartOf(store, next), next <= currentSecond);
    }

    private static boolean isAfter(IndexEntry entry, CassandraOffset start) {
        return !entry.isEarlierInSameSecond(start)
                && !isAlreadyDelivered(entry.persistenceId(), entry.lastSequenceNr(), start);
    }

    private static boolean isAlreadyDelivered(String persistenceId, long sequenceNr, CassandraOffset start) {
        return persistenceId.equals(start.persistenceId()) && sequenceNr <= start.sequenceNr();
    }

    /**
     * Removes the events at or before the start offset. They can occur because the offset may point into the middle of
     * an atomic write, which is loaded as a whole.
     */
    private static List<EntityEvent<Object>> dropAlreadyDelivered(
            CassandraOffset start, List<EntityEvent<Object>> events) {
        return events.stream()
                .filter(event -> !isAlreadyDelivered(event.persistenceId(), event.sequenceNr(), start))
                .toList();
    }

    private static EventOffset offsetAtStartOf(StoreIdentity store, long second) {
        return new CassandraOffset(store.identity(), second, "", 0).toEventOffset();
    }
}
