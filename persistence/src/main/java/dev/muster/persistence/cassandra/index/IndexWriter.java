package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adds entries to the {@link EventIndex}. An entry counts once its second was still open after it was written; otherwise
 * it is written again under a later second. Thread safe.
 *
 * <p>A fenced write is announced before it is made, so a node that dies between the two leaves no event without an entry.
 *
 * <p>Not every write asks whether its second is open: an answer is trusted for {@link #CLOSED_SECOND_TTL}, and a reader waits longer
 * than that between closing a second and reading it.
 */
public final class IndexWriter {
    /** For how long the answer to which second is closed may be used. */
    static final Duration CLOSED_SECOND_TTL = Duration.ofMillis(200);

    private final EventIndex index;
    private final AsyncClock clock;
    private final Map<String, ClosedSecondQuery> queriesByType = new ConcurrentHashMap<>();

    public IndexWriter(EventIndex index, AsyncClock clock) {
        this.index = index;
        this.clock = clock;
    }

    /**
     * A question for the last closed second of a type.
     *
     * @param previousResult the answer to the question before
     */
    private record ClosedSecondQuery(long startNanos, long previousResult, CompletableFuture<Long> closed) {
        boolean isValid(long nowNanos) {
            return nowNanos - startNanos < CLOSED_SECOND_TTL.toNanos() && !closed.isCompletedExceptionally();
        }

        /** As far as is known by now. */
        long latestResult() {
            return closed.isCompletedExceptionally() ? previousResult : closed.getNow(previousResult);
        }
    }

    /** Lists events that are about to be written under the fence {@code epoch}. Readers wait for the outcome of that write. */
    public CompletableFuture<IndexEntry> announce(
            WriteClock writeClock, long firstSequenceNr, long lastSequenceNr, long epoch) {
        long second = chooseOpenSecond(writeClock, 0);
        return add(
                writeClock,
                IndexEntry.announcement(second, writeClock.persistenceId(), firstSequenceNr, lastSequenceNr, epoch),
                0);
    }

    /** Lists announced events again if their second was closed during the write, because readers of earlier releases do not wait. */
    public CompletableFuture<IndexEntry> confirmAnnouncement(WriteClock writeClock, IndexEntry announced) {
        return moveIfClosed(writeClock, announced, 0);
    }

    /** Lists the events of an unfenced write while {@code write} stores them, and completes when both are done. */
    public CompletableFuture<IndexEntry> addDuringWrite(
            WriteClock writeClock, long firstSequenceNr, long lastSequenceNr, CompletableFuture<Boolean> write) {
        IndexEntry entry = IndexEntry.unfenced(
                chooseOpenSecond(writeClock, 0), writeClock.persistenceId(), firstSequenceNr, lastSequenceNr);
        // In this order, because the failure of the write matters more to the caller if both fail.
        return write.thenCombine(index.add(entry), (stored, added) -> entry)
                .thenCompose(added -> moveIfClosed(writeClock, added, 0));
    }

    /** Lists the last write of a recovered entity again, because it may have been unfenced or made by an earlier release. */
    public CompletableFuture<IndexEntry> reindex(
            WriteClock writeClock, long firstSequenceNr, long lastSequenceNr, long storedMillis) {
        long second = chooseOpenSecond(writeClock, 0);
        return add(
                writeClock,
                IndexEntry.reindexed(second, writeClock.persistenceId(), firstSequenceNr, lastSequenceNr, storedMillis),
                0);
    }

    private CompletableFuture<IndexEntry> add(WriteClock writeClock, IndexEntry entry, int moveCount) {
        return index.add(entry).thenCompose(added -> moveIfClosed(writeClock, entry, moveCount));
    }

    private CompletableFuture<IndexEntry> moveIfClosed(WriteClock writeClock, IndexEntry entry, int moveCount) {
        return getOrRefreshQuery(entry.type())
                .closed()
                .thenCompose(closed -> entry.second() > closed
                        ? completedFuture(entry)
                        : add(writeClock, entry.movedTo(chooseOpenSecond(writeClock, moveCount + 1)), moveCount + 1));
    }

    /** If seconds are closed faster than an entry can be written, a later one gives more time. */
    private long chooseOpenSecond(WriteClock writeClock, int moveCount) {
        long open = Math.max(
                clock.millis() / 1000, getOrRefreshQuery(writeClock.type()).latestResult() + 1);
        return writeClock.assignIndexSecond(open + moveCount / 2);
    }

    private ClosedSecondQuery getOrRefreshQuery(String type) {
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
