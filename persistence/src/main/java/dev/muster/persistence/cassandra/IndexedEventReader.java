package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.reading.ConsumerLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * Loads the events that an index entry refers to. Thread safe.
 *
 * <p>A write is announced in the index before it is made, so its events may not exist yet. The reader moves past such
 * an entry only when the write has succeeded or can no longer succeed, which is the case once its writer has lost the
 * fence. If neither happens within {@link WriterWait#MAX_WAIT}, the writer has probably died, and the reader revokes
 * its fence. The same holds for an erasure.
 */
final class IndexedEventReader {
    private static final int MAX_ERASED_RANGES = 10_000;
    private static final String SELECT_NEXT_ROWS =
            "SELECT sequence_nr, epoch, timestamp, ${head} FROM ${keyspace}.event"
                    + CassandraPartitionStore.WHERE_PARTITION + " AND sequence_nr > ? LIMIT 100";

    private final CassandraSession session;
    private final Serialization serialization;
    private final PartitionStore partitions;
    private final EventIndexTables index;
    private final AsyncClock clock;
    private final RequestLimiter limiter;

    /** Saves walking through the partitions of a long erased generation once for each of its index entries. */
    private final Map<String, ErasedRange> erasedRanges = new ConcurrentHashMap<>();

    private final FinalWritesCache finalWrites;

    private record ErasedRange(long from, long end) {}

    /** What is known about a write before its events are read. */
    private enum Certainty {
        MAY_BE_PENDING,
        DECIDED,
        /** Some write has used its first number, so a missing event is lost. */
        USED
    }

    /**
     * What one read has found of an index entry.
     *
     * @param rest the entry for the events that did not fit; null if there are none
     */
    record Part(
            List<EntityEvent<Object>> events,
            long bytes,
            @Nullable IndexEntry rest) {
        static Part last(List<EntityEvent<Object>> events) {
            return new Part(events, 0, null);
        }
    }

    IndexedEventReader(
            CassandraSession session,
            Serialization serialization,
            EventIndexTables index,
            AsyncClock clock,
            RequestLimiter limiter) {
        this.session = session;
        this.serialization = serialization;
        this.partitions = session.partitions();
        this.index = index;
        this.clock = clock;
        this.limiter = limiter;
        this.finalWrites = new FinalWritesCache(clock::nanos);
    }

    /**
     * Returns the erasure that an index entry refers to, or its events up to the one that reaches a number of bytes.
     * Deleted or lost events are replaced by one gap marker, and the list is empty if the write never succeeded.
     *
     * @param includesErasures whether erased events are replaced by their erasure instead of a gap
     */
    CompletableFuture<Part> read(StoreIdentity store, IndexEntry entry, boolean includesErasures, long maxBytes) {
        FencedLog log = new FencedLog(entry.persistenceId(), partitions, store.eventsPerPartition());
        if (entry.isErasure()) {
            return log.erasureMarks()
                    .awaitOutcome(entry, clock)
                    .thenApply(isApplied -> Part.last(
                            isApplied ? List.of(toErasure(store, entry, entry.firstSequenceNr())) : List.of()));
        }
        return read(
                store,
                entry,
                log,
                includesErasures,
                maxBytes,
                entry.isAnnouncement() ? Certainty.MAY_BE_PENDING : Certainty.DECIDED);
    }

    private CompletableFuture<Part> read(
            StoreIdentity store,
            IndexEntry entry,
            FencedLog log,
            boolean includesErasures,
            long maxBytes,
            Certainty certainty) {
        List<PersistentRepr> found = new ArrayList<>();
        CassandraReplay replay =
                new CassandraReplay(session, serialization, entry.persistenceId(), Long.MAX_VALUE, found::add);
        Function<List<EntityEvent<Object>>, Part> toPart = events -> {
            boolean hasRest = replay.isFull() && replay.nextSequenceNr() <= entry.lastSequenceNr();
            return new Part(events, replay.bytesRead(), hasRest ? entry.startingAt(replay.nextSequenceNr()) : null);
        };
        return limiter.run(() -> replayFinalEvents(replay, log, entry, maxBytes, certainty))
                .thenCompose(done -> {
                    if (!found.isEmpty() && found.get(0).sequenceNr() == entry.firstSequenceNr()) {
                        return completedFuture(toPart.apply(toEntityEvents(store, entry, found, 0)));
                    }
                    return log.findFinalWrites(entry.firstSequenceNr()).thenCompose(tail -> {
                        long deletedTo = tail.head().deletedTo();
                        boolean isUsed = tail.highestSequenceNr() >= entry.firstSequenceNr();
                        if (deletedTo < entry.firstSequenceNr() && certainty == Certainty.USED) {
                            long lostTo = found.isEmpty()
                                    ? tail.highestSequenceNr()
                                    : found.get(0).sequenceNr() - 1;
                            return dropGapIfDuplicate(entry, toEntityEvents(store, entry, found, lostTo))
                                    .thenApply(toPart);
                        } else if (deletedTo < entry.firstSequenceNr()
                                && (isUsed || certainty == Certainty.MAY_BE_PENDING)) {
                            return awaitAnnouncedWrite(entry, log, tail, new WriterWait(clock, entry.second()))
                                    .thenCompose(decided -> read(
                                            store,
                                            entry,
                                            log,
                                            includesErasures,
                                            maxBytes,
                                            isUsed ? Certainty.USED : Certainty.DECIDED));
                        }
                        boolean isGenerationEndDeleted = deletedTo / Erasure.GENERATION_SPAN
                                > (entry.firstSequenceNr() - 1) / Erasure.GENERATION_SPAN;
                        CompletableFuture<OptionalLong> erasure = includesErasures && isGenerationEndDeleted
                                ? findErasure(log, entry.firstSequenceNr())
                                : completedFuture(OptionalLong.empty());
                        return erasure.thenCompose(end -> end.isPresent()
                                ? replaceByErasure(store, entry, end.getAsLong(), deletedTo)
                                        .thenApply(Part::last)
                                : dropGapIfDuplicate(entry, toEntityEvents(store, entry, found, deletedTo))
                                        .thenApply(toPart));
                    });
                });
    }

    /**
     * Before the upgrade to version 3, every row is final. A provisional row that is read right after the upgrade is
     * skipped, and the caller then reads again.
     */
    private CompletableFuture<Boolean> replayFinalEvents(
            CassandraReplay replay, FencedLog log, IndexEntry entry, long maxBytes, Certainty certainty) {
        long first = entry.firstSequenceNr();
        long last = entry.lastSequenceNr();
        if (!session.events().mayHaveProvisionalRows()) {
            return log.findPartitionNumber(first)
                    .thenCompose(number ->
                            replay.replayForEventLogOrFail(Tail.of(number, Head.NONE), first, last, maxBytes));
        }
        CompletableFuture<Tail> known =
                certainty == Certainty.MAY_BE_PENDING ? finalWrites.find(log, first, last) : log.findFinalWrites(first);
        return known.thenCompose(tail -> log.findPartitionUpTo(tail, first)
                .thenCompose(partition -> replay.replayForEventLogOrFail(
                        partition, Math.max(first, tail.head().deletedTo() + 1), last, maxBytes)));
    }

    private CompletableFuture<OptionalLong> findErasure(FencedLog log, long sequenceNr) {
        ErasedRange known = erasedRanges.get(log.persistenceId());
        if (known != null && sequenceNr >= known.from() && sequenceNr <= known.end()) {
            return completedFuture(OptionalLong.of(known.end()));
        }
        return log.findErasure(sequenceNr).thenApply(found -> {
            if (erasedRanges.size() >= MAX_ERASED_RANGES) {
                erasedRanges.clear();
            }
            found.ifPresent(end -> erasedRanges.put(log.persistenceId(), new ErasedRange(sequenceNr, end)));
            return found;
        });
    }

    /**
     * Returns the erasure in place of its events, because one by an earlier release has no index entry. Returns nothing
     * unless the next generation is known to follow this entry, which a stale owner may have added much later.
     */
    private CompletableFuture<List<EntityEvent<Object>>> replaceByErasure(
            StoreIdentity store, IndexEntry entry, long endSequenceNr, long deletedTo) {
        if (deletedTo > endSequenceNr) {
            return completedFuture(List.of());
        }
        long partitionNr = endSequenceNr / store.eventsPerPartition();
        return limiter.run(() -> session.events()
                        .queryAllRows(SELECT_NEXT_ROWS, entry.persistenceId(), partitionNr, endSequenceNr))
                .thenApply(rows -> {
                    // A write is never indexed under an earlier second than that of its timestamp.
                    Row next = rows.stream()
                            .filter(row -> !row.isNull("timestamp")
                                    && !CassandraEventTable.parseHead(row)
                                            .isVoid(row.getLong("sequence_nr"), row.getLong("epoch")))
                            .findFirst()
                            .orElse(null);
                    return next == null
                                    || (next.getLong("deleted_to") == endSequenceNr
                                            && next.getLong("timestamp") / 1000 >= entry.second())
                            ? List.of(toErasure(store, entry, endSequenceNr))
                            : List.of();
                });
    }

    private static EntityEvent<Object> toErasure(StoreIdentity store, IndexEntry entry, long endSequenceNr) {
        return new EntityEvent<>(
                entry.persistenceId(),
                endSequenceNr,
                Instant.ofEpochSecond(entry.second()),
                entry.toEventOffset(store.identity(), endSequenceNr),
                ConsumerLog.Erasure.INSTANCE);
    }

    private CompletableFuture<?> awaitAnnouncedWrite(IndexEntry entry, FencedLog log, Tail tail, WriterWait wait) {
        if (tail.highestSequenceNr() >= entry.firstSequenceNr()
                || !entry.isAnnouncedUnderEpoch(tail.head().epoch())) {
            // The commit may have reached only one replica so far. A serial read completes it.
            return log.findPartitionNumber(entry.firstSequenceNr())
                    .thenCompose(
                            number -> partitions.readHeadSerially(new PartitionKey(entry.persistenceId(), number)));
        }
        CompletableFuture<?> revoked = wait.isOverdue() ? log.revokeFence(tail) : completedFuture(true);
        return revoked.thenCompose(attempted -> wait.pause())
                .thenCompose(waited -> log.findFinalWrites(entry.firstSequenceNr()))
                .thenCompose(next -> awaitAnnouncedWrite(entry, log, next, wait));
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
