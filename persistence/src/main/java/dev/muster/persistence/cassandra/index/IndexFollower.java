package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.cassandra.index.EventIndex.SecondsPage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Follows the event index of one entity type and returns the closed seconds that have entries. All readers of a node
 * share one instance. Thread safe.
 *
 * <p>While a reader waits, the follower polls once a second for new entries. If there are any, it closes the seconds
 * that are over and waits until every writer has noticed that or has finished its entry.
 *
 * <p>Entries can lie in the future, because a node of an earlier release with a fast clock has written them or has
 * closed future seconds. Seconds then serve as a logical clock. Writers move to the next second when theirs is closed,
 * so the follower closes a future second only {@link #FUTURE_CLOSE_DELAY} after it has seen entries there. However many
 * nodes read, the logical clock therefore runs slower than real time, which catches up.
 */
public final class IndexFollower {
    /**
     * The wait between closing a one-second bucket of the index to new entries and reading it. It exceeds the time for
     * which a writer caches the last closed second, even if the writer's clock runs slow.
     */
    static final Duration CLOSE_PROPAGATION_DELAY = IndexWriter.CLOSED_SECOND_TTL.plusMillis(50);

    private static final Duration FUTURE_CLOSE_DELAY = Duration.ofMillis(1500);
    private static final Logger LOG = OneLineLogger.of(IndexFollower.class);
    private static final long SECONDS_PER_DAY = 86_400;
    private static final int POLLS_PER_LOOKAHEAD = 10;
    private static final long MIN_REPORTED_LEAD_SECONDS = 60;
    private static final long NONE = Long.MIN_VALUE;

    private final EventIndex index;
    private final AsyncClock clock;
    private final String type;
    private final long idleSeconds;

    /**
     * The last second whose index bucket is closed to new entries and can therefore be read. Written by one poll at a
     * time, as are the next three fields.
     */
    private volatile long lastClosedSecond = NONE;

    private volatile long pollCount;
    private volatile boolean isLeadReported;
    private volatile @Nullable ObservedSecond futureSecond;

    @GuardedBy("this")
    private CompletableFuture<?> poll = completedFuture(true);

    @GuardedBy("this")
    private @Nullable Query lastQuery;

    private record Query(long fromSecond, long toSecond, CompletableFuture<SecondsPage> result) {}

    private record ObservedSecond(long second, long nanos) {}

    /**
     * Creates a follower for one entity type.
     *
     * @param idleInterval how often the follower advances over seconds without index entries by closing them, which
     *     bounds the time range that each poll queries
     */
    public IndexFollower(EventIndex index, AsyncClock clock, String type, Duration idleInterval) {
        this.index = index;
        this.clock = clock;
        this.type = type;
        this.idleSeconds = Math.max(1, idleInterval.toSeconds());
    }

    /**
     * Returns the next seconds, starting at {@code fromSecond}, whose index buckets are complete and not empty. Waits
     * for up to about a second, and may then return none.
     */
    public CompletableFuture<SecondsPage> nextReadableSeconds(long fromSecond) {
        return fromSecond <= lastClosedSecond
                ? readClosedSeconds(fromSecond)
                : joinOrStartPoll().thenCompose(polled -> readClosedSeconds(fromSecond));
    }

    /**
     * Returns the seconds from {@code fromSecond} whose index buckets are complete and not empty. Readers that are up
     * to date request the same range, so they share one query.
     */
    private synchronized CompletableFuture<SecondsPage> readClosedSeconds(long fromSecond) {
        long toSecond = lastClosedSecond;
        if (fromSecond > toSecond) {
            return completedFuture(new SecondsPage(List.of(), fromSecond));
        }
        Query last = lastQuery;
        if (last == null
                || last.fromSecond() != fromSecond
                || last.toSecond() != toSecond
                || last.result().isCompletedExceptionally()) {
            last = new Query(fromSecond, toSecond, index.findNonEmptySeconds(type, fromSecond, toSecond));
            lastQuery = last;
        }
        return last.result();
    }

    private synchronized CompletableFuture<?> joinOrStartPoll() {
        if (poll.isDone()) {
            poll = lastClosedSecond == NONE
                    ? index.readLastClosedSecond(type)
                            .thenCompose(
                                    stored -> closeSecondsAndAwaitWritersOrFail(Math.max(stored, currentSecond() - 1)))
                    : clock.completeAfter(Duration.ofMillis(1001 - Math.floorMod(clock.millis(), 1000)))
                            .thenCompose(nextSecond -> closeNewSeconds());
        }
        return poll;
    }

    private CompletableFuture<?> closeNewSeconds() {
        long pollNumber = pollCount;
        pollCount = pollNumber + 1;
        long nowSecond = currentSecond();
        long fromSecond = lastClosedSecond + 1;
        long endOfDay = (Math.max(nowSecond, fromSecond) / SECONDS_PER_DAY + 1) * SECONDS_PER_DAY - 1;
        CompletableFuture<List<Long>> ahead = pollNumber % POLLS_PER_LOOKAHEAD == 0
                ? index.readLastClosedSecond(type)
                        .thenCompose(stored -> findNonEmptySeconds(
                                Math.max(fromSecond, nowSecond + 2), Math.max(nowSecond, stored) + SECONDS_PER_DAY))
                : completedFuture(List.of());
        return findNonEmptySeconds(fromSecond, endOfDay)
                .thenCombine(ahead, (near, far) -> {
                    long future = pollFutureSecondDueForClosing(Math.max(lastOf(near), lastOf(far)), nowSecond);
                    boolean hasPastEntries = !near.isEmpty() && near.get(0) < nowSecond;
                    return Math.max(
                            future, hasPastEntries || nowSecond - fromSecond >= idleSeconds ? nowSecond - 1 : NONE);
                })
                .thenCompose(target ->
                        target < fromSecond ? completedFuture(true) : closeSecondsAndAwaitWritersOrFail(target));
    }

    /**
     * Handles index entries dated in the future, which a wrong clock causes. Returns the future second noted by an
     * earlier call once {@link #FUTURE_CLOSE_DELAY} has passed, so that the caller can close and read it, and then
     * notes the next one. Returns {@link #NONE} if no second is due.
     */
    private long pollFutureSecondDueForClosing(long lastNonEmptySecond, long nowSecond) {
        ObservedSecond seen = futureSecond;
        if (seen != null && clock.nanos() - seen.nanos() < FUTURE_CLOSE_DELAY.toNanos()) {
            return NONE;
        }
        long due = seen == null ? NONE : seen.second();
        futureSecond = lastNonEmptySecond > Math.max(due, nowSecond + 1)
                ? new ObservedSecond(lastNonEmptySecond, clock.nanos())
                : null;
        return due;
    }

    private CompletableFuture<Boolean> closeSecondsAndAwaitWritersOrFail(long second) {
        warnIfAheadOfStoreClock(second - currentSecond());
        return index.closeSecondsUpToOrFail(type, second)
                .thenCompose(written -> clock.completeAfter(CLOSE_PROPAGATION_DELAY))
                .thenCompose(propagated -> index.readLastClosedSecond(type))
                .thenApply(stored -> {
                    // Fail if the store does not show the closed second that was just written. Writers would keep
                    // adding entries to seconds that readers have passed, and those events would be missed.
                    if (stored < second) {
                        throw new IllegalStateException(
                                "The table news_closed was modified externally: expected " + second + " for [" + type
                                        + "], but found " + stored + ". Restart the reader from its last offset.");
                    }
                    lastClosedSecond = second;
                    return true;
                });
    }

    private void warnIfAheadOfStoreClock(long leadSeconds) {
        boolean isAhead = leadSeconds >= MIN_REPORTED_LEAD_SECONDS;
        if (isAhead && !isLeadReported) {
            LOG.warn(
                    "The event index of [{}] is {} s ahead of the store's clock, because a node or a Cassandra server had"
                            + " a wrong clock. Events are still delivered, but their times lie in the future and the lag"
                            + " of consumers reads too low until the clock has caught up",
                    type,
                    leadSeconds);
        }
        isLeadReported = isAhead;
    }

    /** Returns the seconds with entries from the first day in the range that has any. */
    private CompletableFuture<List<Long>> findNonEmptySeconds(long fromSecond, long toSecond) {
        return fromSecond > toSecond
                ? completedFuture(List.of())
                : index.findNonEmptySeconds(type, fromSecond, toSecond)
                        .thenCompose(found -> found.nonEmpty().isEmpty()
                                ? findNonEmptySeconds(found.next(), toSecond)
                                : completedFuture(found.nonEmpty()));
    }

    private static long lastOf(List<Long> seconds) {
        return seconds.isEmpty() ? NONE : seconds.get(seconds.size() - 1);
    }

    private long currentSecond() {
        return Math.floorDiv(clock.millis(), 1000);
    }
}
