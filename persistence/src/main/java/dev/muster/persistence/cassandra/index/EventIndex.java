package dev.muster.persistence.cassandra.index;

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
    static boolean hasType(String persistenceId) {
        return persistenceId.indexOf('|') > 0;
    }

    /**
     * Returns whether the events of an id are indexed. Wake-up schedules and lists of remembered entities are not,
     * because they are never read by type.
     */
    static boolean isIndexed(String persistenceId) {
        return hasType(persistenceId) && !persistenceId.startsWith("$agenda|") && !persistenceId.startsWith("$roster|");
    }

    static String typeOf(String persistenceId) {
        return persistenceId.substring(0, persistenceId.indexOf('|'));
    }

    /** Adds an entry, and completes when every later read will find it. */
    CompletableFuture<Boolean> add(IndexEntry entry);

    CompletableFuture<Long> readLastClosedSecond(String type);

    /** Closes the seconds of a type up to {@code second}, and completes when every later read will see that. */
    CompletableFuture<Boolean> closeUpTo(String type, long second);

    /**
     * Returns the first seconds with entries in a range, whose ends are included. One call covers at most one calendar
     * day.
     */
    CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long fromSecond, long toSecond);
}
