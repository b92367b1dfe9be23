package dev.muster.persistence.cassandra.index;

import dev.muster.persistence.store.BookkeepingEntries;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A time-bucketed index that records which entities of a type stored events in which second. {@link IndexWriter} writes
 * it and {@link IndexFollower} reads it.
 *
 * <p>A reader <em>closes</em> a second before it treats that second's entries as complete. A writer that finds its
 * second closed writes its entry again under a later one. The clocks of nodes may therefore differ. ADR 15 has the full
 * argument.
 */
public interface EventIndex {
    /**
     * The result of a query for seconds that have index entries.
     *
     * @param nonEmpty the seconds with entries, in ascending order
     * @param next the first second that the query has not covered
     */
    record SecondsPage(List<Long> nonEmpty, long next) {}

    /** Returns whether an id has the form {@code type|id}. */
    static boolean hasEntityTypePrefix(String persistenceId) {
        return persistenceId.indexOf('|') > 0;
    }

    /**
     * Returns whether the events of a persistence id are indexed. Those of Muster's internal wake-up schedules and
     * lists of remembered entities are not, because they are never read by entity type.
     */
    static boolean isIndexed(String persistenceId) {
        return BookkeepingEntries.isReadByType(persistenceId);
    }

    static String entityTypeOf(String persistenceId) {
        return persistenceId.substring(0, persistenceId.indexOf('|'));
    }

    /** Adds an entry, and completes with true when every later read will find it. */
    CompletableFuture<Boolean> addOrFail(IndexEntry entry);

    CompletableFuture<Long> readLastClosedSecond(String type);

    /**
     * Closes an entity type's one-second buckets up to {@code second}, so that writers must use later ones. Completes
     * with true once every later read will see that, or fails.
     */
    CompletableFuture<Boolean> closeSecondsUpToOrFail(String type, long second);

    /**
     * Returns the earliest seconds in an inclusive range that have index entries. One call covers at most one calendar
     * day.
     */
    CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long fromSecond, long toSecond);
}
