package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.cassandra.FencedLog.FencingMode;
import dev.muster.persistence.cassandra.FencedLog.Tail;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.IndexEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;

/**
 * Loads the events that an index entry refers to. Thread safe.
 *
 * <p>A write is announced in the index before it is made, so its events may not exist yet. The reader moves past such
 * an entry only when the write has succeeded or can no longer succeed, which is the case once its writer has lost the
 * fence. If neither happens within {@link #MAX_WAIT}, the writer has probably died, and the reader revokes its fence.
 */
final class IndexedEventReader {
    /**
     * How long a reader waits for a write that is in the index but not yet stored, before it locks out the writer. Must
     * exceed the duration of a write including all its retries.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(15);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final CassandraSession session;
    private final Serialization serialization;
    private final PartitionStore partitions;
    private final EventIndexTables index;
    private final AsyncClock clock;
    private final RequestLimiter limiter;

    IndexedEventReader(
            CassandraSession session,
            Serialization serialization,
            EventIndexTables index,
            AsyncClock clock,
            RequestLimiter limiter) {
        this.session = session;
        this.serialization = serialization;
        this.partitions = new CassandraPartitionStore(session);
        this.index = index;
        this.clock = clock;
        this.limiter = limiter;
    }

    /**
     * Returns the events that an index entry refers to. Deleted events are replaced by one gap marker, and the list is
     * empty if the write never succeeded.
     */
    CompletableFuture<List<EntityEvent<Object>>> read(StoreIdentity store, IndexEntry entry) {
        FencedLog log = new FencedLog(
                entry.persistenceId(), partitions, store.eventsPerPartition(), FencingMode.EVERY_WRITE, () -> {});
        return read(store, entry, log, entry.isAnnouncement());
    }

    private CompletableFuture<List<EntityEvent<Object>>> read(
            StoreIdentity store, IndexEntry entry, FencedLog log, boolean mayBePending) {
        return limiter.run(() -> fetchStoredEvents(entry, log)).thenCompose(found -> {
            if (!found.isEmpty() && found.get(0).sequenceNr() == entry.firstSequenceNr()) {
                return completedFuture(toEntityEvents(store, entry, found, 0));
            }
            return log.findLastPartition(entry.firstSequenceNr()).thenCompose(tail -> {
                long deletedTo = tail.head().deletedTo();
                return mayBePending && deletedTo < entry.firstSequenceNr()
                        ? awaitAnnouncedWrite(entry, log, tail, clock.nanos())
                                .thenCompose(decided -> read(store, entry, log, false))
                        : dropGapIfDuplicate(entry, toEntityEvents(store, entry, found, deletedTo));
            });
        });
    }

    private CompletableFuture<List<PersistentRepr>> fetchStoredEvents(IndexEntry entry, FencedLog log) {
        List<PersistentRepr> found = new ArrayList<>();
        CassandraReplay replay =
                new CassandraReplay(session, serialization, entry.persistenceId(), Long.MAX_VALUE, found::add);
        return log.findPartitionNumber(entry.firstSequenceNr())
                .thenCompose(partition -> replay.replayPartitionsOrFail(
                        partition, partition, entry.firstSequenceNr(), entry.lastSequenceNr()))
                .thenApply(done -> found);
    }

    private CompletableFuture<?> awaitAnnouncedWrite(IndexEntry entry, FencedLog log, Tail tail, long waitStartNanos) {
        if (tail.highestSequenceNr() >= entry.firstSequenceNr()
                || !entry.isAnnouncedUnderEpoch(tail.head().epoch())) {
            // The commit may have reached only one replica so far. A serial read completes it.
            return log.findPartitionNumber(entry.firstSequenceNr())
                    .thenCompose(
                            number -> partitions.readHeadSerially(new PartitionKey(entry.persistenceId(), number)));
        }
        boolean isOverdue = clock.millis() / 1000 - entry.second() > MAX_WAIT.toSeconds()
                || clock.nanos() - waitStartNanos > MAX_WAIT.toNanos();
        CompletableFuture<?> revoked = isOverdue ? log.revokeFence(tail) : completedFuture(true);
        return revoked.thenCompose(attempted -> clock.completeAfter(POLL_INTERVAL))
                .thenCompose(waited -> log.findLastPartition(entry.firstSequenceNr()))
                .thenCompose(next -> awaitAnnouncedWrite(entry, log, next, waitStartNanos));
    }

    /**
     * Removes the marker for deleted events (the gap) if the same write is also indexed under an earlier second,
     * because the reader already got the events or their gap from that earlier entry.
     */
    private CompletableFuture<List<EntityEvent<Object>>> dropGapIfDuplicate(
            IndexEntry entry, List<EntityEvent<Object>> events) {
        if (events.isEmpty() || !events.get(0).isGap()) {
            return completedFuture(events);
        }
        return index.isAlsoIndexedUnderEarlierSecond(entry)
                .thenApply(isDuplicate -> isDuplicate ? events.subList(1, events.size()) : events);
    }

    private static List<EntityEvent<Object>> toEntityEvents(
            StoreIdentity store, IndexEntry entry, List<PersistentRepr> found, long deletedTo) {
        List<EntityEvent<Object>> events = new ArrayList<>();
        if (deletedTo >= entry.firstSequenceNr()) {
            long last = Math.min(deletedTo, entry.lastSequenceNr());
            events.add(new EntityEvent<>(
                    entry.persistenceId(),
                    last,
                    Instant.ofEpochSecond(entry.second()),
                    entry.toEventOffset(store.identity(), last),
                    null));
        }
        for (PersistentRepr event : found) {
            if (event.sequenceNr() > deletedTo) {
                events.add(new EntityEvent<>(
                        entry.persistenceId(),
                        event.sequenceNr(),
                        Instant.ofEpochMilli(event.timestamp()),
                        entry.toEventOffset(store.identity(), event.sequenceNr()),
                        event.payload()));
            }
        }
        return events;
    }
}
