package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.persistence.cassandra.ErasureStore.Job;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.EventIndex.SecondsPage;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The list of erasures that are not finished. Thread safe.
 *
 * <p>A removed job leaves a tombstone, so a list in one partition would become slower with every erasure. The jobs are
 * therefore stored by second, like the entries of the {@link EventIndex}, and a cursor records the second up to which
 * all are finished. A listing never reads behind the cursor. It closes a second before it moves the cursor past it,
 * and a writer that finds its second closed adds its job again under a later one. Both sides write before they read,
 * so no job can appear behind the cursor.
 */
final class ErasureList {
    /** The name of the list in the event index. It cannot be an entity type, because that ends at the first bar. */
    static final String TYPE = "|erasures";

    /** The name under which the cursor is stored, as the last closed second of a type without entries. */
    private static final String CURSOR = "|erasures-finished";

    /** How many seconds stay open, so that a writer rarely has to add its job twice. */
    private static final long OPEN_SECONDS = 2;

    /** How far the cursor may fall behind while nothing is erased. */
    private static final long MAX_IDLE_SECONDS = 600;

    /** How far a listing looks into the future, for jobs of nodes whose estimate of the servers' time is ahead. */
    private static final long LOOKAHEAD_SECONDS = 600;

    private final ErasureStore store;
    private final EventIndex index;
    private final AsyncClock clock;

    /** Closed seconds without jobs that the cursor cannot pass yet, because an earlier job is unfinished. */
    private final NavigableSet<Long> emptySeconds = new ConcurrentSkipListSet<>();

    ErasureList(ErasureStore store, EventIndex index, AsyncClock clock) {
        this.store = store;
        this.index = index;
        this.clock = clock;
    }

    /** Adds a job, and completes when every later listing will find it. */
    CompletableFuture<Job> add(ErasureAttempt attempt) {
        return add(new Job(currentSecond(), attempt));
    }

    private CompletableFuture<Job> add(Job job) {
        return store.add(job)
                .thenCompose(added -> index.readLastClosedSecond(TYPE))
                .thenCompose(closed -> job.second() > closed
                        ? completedFuture(job)
                        : store.remove(job)
                                .thenCompose(
                                        removed -> add(new Job(Math.max(closed + 1, currentSecond()), job.attempt()))));
    }

    /** Returns up to {@code limit} jobs, oldest first. */
    CompletableFuture<List<Job>> read(int limit) {
        return index.readLastClosedSecond(CURSOR)
                .thenCombine(index.readLastClosedSecond(TYPE), (cursor, closed) -> new Listing(limit, cursor, closed))
                .thenCompose(Listing::run);
    }

    private long currentSecond() {
        return clock.millis() / 1000;
    }

    /**
     * One pass over the seconds after the cursor. It moves the cursor only over seconds that were closed before it
     * began, and closes further ones for the next pass.
     */
    private final class Listing {
        private final int limit;
        private final long closed;
        private final long lastSecond;
        private final List<Job> jobs = new ArrayList<>();
        private long cursor;
        private long lastFilledSecond;

        Listing(int limit, long cursor, long closed) {
            this.limit = limit;
            this.cursor = cursor;
            this.closed = closed;
            this.lastSecond = Math.max(closed, currentSecond()) + LOOKAHEAD_SECONDS;
        }

        CompletableFuture<List<Job>> run() {
            emptySeconds.headSet(cursor, true).clear();
            return readFrom(cursor + 1).thenCompose(read -> closeSeconds()).thenApply(done -> List.copyOf(jobs));
        }

        private CompletableFuture<?> readFrom(long fromSecond) {
            if (fromSecond > lastSecond || jobs.size() >= limit) {
                return completedFuture(true);
            }
            return index.findNonEmptySeconds(TYPE, fromSecond, lastSecond)
                    .thenCompose(page -> readPage(page)
                            .thenCompose(read -> advanceCursor(page.next() - 1))
                            .thenCompose(advanced -> readFrom(page.next())));
        }

        private CompletableFuture<?> readPage(SecondsPage page) {
            CompletableFuture<?> read = completedFuture(true);
            for (long second : page.nonEmpty()) {
                if (!emptySeconds.contains(second)) {
                    read = read.thenCompose(before -> readSecond(second));
                }
            }
            return read;
        }

        private CompletableFuture<?> readSecond(long second) {
            lastFilledSecond = second;
            if (jobs.size() >= limit) {
                return completedFuture(true);
            }
            return store.readJobs(second, limit - jobs.size()).thenAccept(found -> {
                jobs.addAll(found);
                if (found.isEmpty() && second <= closed) {
                    emptySeconds.add(second);
                }
            });
        }

        private CompletableFuture<?> advanceCursor(long readUpTo) {
            long finished =
                    Math.min(closed, jobs.isEmpty() ? readUpTo : jobs.get(0).second() - 1);
            if (finished <= cursor) {
                return completedFuture(true);
            }
            cursor = finished;
            // The second is also the write time, which a guardrail may refuse if it is old. A later listing moves the
            // cursor then.
            return index.closeSecondsUpToOrFail(CURSOR, finished)
                    .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof InvalidQueryException
                            ? completedFuture(false)
                            : CompletableFuture.failedFuture(failure));
        }

        /**
         * If a wrong clock has closed future seconds, all writers use the next one. That is closed too once it has had
         * jobs, so that its tombstones do not pile up.
         */
        private CompletableFuture<?> closeSeconds() {
            long now = currentSecond();
            long target = closed >= now ? closed + 1 : now - OPEN_SECONDS;
            boolean isDue = lastFilledSecond > closed || target - closed > MAX_IDLE_SECONDS;
            return isDue && target > closed ? index.closeSecondsUpToOrFail(TYPE, target) : completedFuture(true);
        }
    }
}
