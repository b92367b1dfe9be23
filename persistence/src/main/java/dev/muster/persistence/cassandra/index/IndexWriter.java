package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Adds entries to the {@link EventIndex}. An entry is valid only if its second was still open after it was written;
 * otherwise it is written again under a later second. Thread safe.
 *
 * <p>A write is announced before it is made, so a node that dies between the two steps leaves no event without
 * an entry.
 *
 * <p>To save requests, the last closed second is cached for {@link #CLOSED_SECOND_TTL}. That is safe because a reader
 * waits longer than that between closing a second and reading it.
 */
public final class IndexWriter {
    /** How long a writer may cache the last second that readers have closed to new index entries. */
    static final Duration CLOSED_SECOND_TTL = Duration.ofMillis(200);

    private final EventIndex index;
    private final AsyncClock clock;
    private final Map<String, ClosedSecondQuery> queriesByType = new ConcurrentHashMap<>();

    public IndexWriter(EventIndex index, AsyncClock clock) {
        this.index = index;
        this.clock = clock;
    }

    /**
     * A cached, possibly pending query for the last second that readers have closed to new index entries of an entity
     * type.
     *
     * @param previousResult the result of the previous query
     */
    private record ClosedSecondQuery(long startNanos, long previousResult, CompletableFuture<Long> closed) {
        boolean isValid(long nowNanos) {
            return nowNanos - startNanos < CLOSED_SECOND_TTL.toNanos() && !closed.isCompletedExceptionally();
        }

        /** Returns this query's result if it is available, and the previous result otherwise. */
        long latestResult() {
            return closed.isCompletedExceptionally() ? previousResult : closed.getNow(previousResult);
        }
    }

    /**
     * Adds an index entry for events before they are written by the owner with the fence {@code epoch}. Readers that
     * find the entry wait for the outcome of that write.
     */
    public CompletableFuture<IndexEntry> indexBeforeWrite(
            WriteClock writeClock, long firstSequenceNr, long lastSequenceNr, long epoch) {
        long second = chooseOpenSecond(writeClock, 0);
        return add(
                writeClock,
                IndexEntry.ofAnnouncedWrite(second, writeClock.persistenceId(), firstSequenceNr, lastSequenceNr, epoch),
                0);
    }

    /**
     * Called after a write that was indexed in advance. If readers closed the entry's one-second bucket during the
     * write, this adds the entry again under a later second, because a view that has started its scan
     * meanwhile does not read the earlier one.
     */
    public CompletableFuture<IndexEntry> reindexIfClosedDuringWrite(WriteClock writeClock, IndexEntry announced) {
        return reindexIfSecondClosed(writeClock, announced, 0);
    }

    /**
     * Indexes the last write of a recovered entity again. Its writer may have crashed before indexing it, if it ran an
     * earlier release.
     */
    public CompletableFuture<IndexEntry> reindex(
            WriteClock writeClock, long firstSequenceNr, long lastSequenceNr, long storedMillis) {
        long second = chooseOpenSecond(writeClock, 0);
        return add(
                writeClock,
                IndexEntry.ofReindexedWrite(
                        second, writeClock.persistenceId(), firstSequenceNr, lastSequenceNr, storedMillis),
                0);
    }

    /**
     * Adds an index entry for an erasure before the generation is marked as erased. No event of the next generation can
     * precede the entry, even if this writer is stale: it closes the seconds before the entry's, and adds the entry only
     * if the generation has not ended by then. The next generation's owner {@linkplain #skipClosedSeconds skips them}.
     *
     * @param canStillBeApplied reads whether the marking write can still succeed
     */
    public CompletableFuture<?> indexBeforeErasure(
            WriteClock writeClock,
            long highestSequenceNr,
            long endSequenceNr,
            long epoch,
            Supplier<CompletableFuture<Boolean>> canStillBeApplied) {
        return addErasure(
                writeClock,
                second -> IndexEntry.ofAnnouncedErasure(
                        second, writeClock.persistenceId(), highestSequenceNr, endSequenceNr, epoch),
                canStillBeApplied,
                0);
    }

    /** Keeps the writes of an entity that was erased out of the closed seconds, whatever this node has cached. */
    public CompletableFuture<?> skipClosedSeconds(WriteClock writeClock) {
        return index.readLastClosedSecond(writeClock.entityType())
                .thenApply(closed -> writeClock.assignIndexSecond(closed + 1));
    }

    private CompletableFuture<Boolean> addErasure(
            WriteClock writeClock,
            LongFunction<IndexEntry> entryOfSecond,
            Supplier<CompletableFuture<Boolean>> canStillBeApplied,
            int moveCount) {
        String type = writeClock.entityType();
        long second = chooseOpenSecond(writeClock, moveCount);
        CompletableFuture<Boolean> earlierClosed =
                getOrRefreshClosedSecondQuery(type).latestResult() >= second - 1
                        ? completedFuture(true)
                        : index.closeSecondsUpToOrFail(type, second - 1);
        return earlierClosed.thenCompose(done -> canStillBeApplied.get()).thenCompose(isPossible -> {
            if (!isPossible) {
                return completedFuture(false);
            }
            return index.addOrFail(entryOfSecond.apply(second))
                    .thenCompose(added -> getOrRefreshClosedSecondQuery(type).closed())
                    .thenCompose(closed -> second > closed
                            ? completedFuture(true)
                            : addErasure(writeClock, entryOfSecond, canStillBeApplied, moveCount + 1));
        });
    }

    private CompletableFuture<IndexEntry> add(WriteClock writeClock, IndexEntry entry, int moveCount) {
        return index.addOrFail(entry).thenCompose(added -> reindexIfSecondClosed(writeClock, entry, moveCount));
    }

    private CompletableFuture<IndexEntry> reindexIfSecondClosed(
            WriteClock writeClock, IndexEntry entry, int moveCount) {
        return getOrRefreshClosedSecondQuery(entry.entityType())
                .closed()
                .thenCompose(closed -> entry.second() > closed
                        ? completedFuture(entry)
                        : add(
                                writeClock,
                                entry.withSecond(chooseOpenSecond(writeClock, moveCount + 1)),
                                moveCount + 1));
    }

    /**
     * Chooses the one-second bucket for an index entry: the current second, or a later one if readers have closed that.
     * It moves further ahead after repeated attempts, in case buckets are closed faster than an entry can be written.
     */
    private long chooseOpenSecond(WriteClock writeClock, int moveCount) {
        long open = Math.max(
                clock.millis() / 1000,
                getOrRefreshClosedSecondQuery(writeClock.entityType()).latestResult() + 1);
        return writeClock.assignIndexSecond(open + moveCount / 2);
    }

    private ClosedSecondQuery getOrRefreshClosedSecondQuery(String type) {
        long nowNanos = clock.nanos();
        ClosedSecondQuery cached = queriesByType.get(type);
        if (cached != null && cached.isValid(nowNanos)) {
            return cached;
        }
        ClosedSecondQuery query = new ClosedSecondQuery(
                nowNanos, cached == null ? 0 : cached.latestResult(), index.readLastClosedSecond(type));
        queriesByType.put(type, query);
        return query;
    }
}
