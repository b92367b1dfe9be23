package dev.muster.persistence.cassandra.index;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The index by which readers of a whole entity type find events: which entities have stored something in which second.
 * {@link IndexWriter} writes it and {@link IndexFollower} reads it. A reader closes a second before it relies on what it
 * finds there, and a writer whose second was closed too early writes its entry again in a later one. So the clocks of
 * nodes may differ. ADR 15 has the argument in full.
 */
public interface EventIndex {
    /**
     * Seconds that have entries, in ascending order.
     *
     * @param next the first second that the query has not covered
     */
    record SecondsPage(List<Long> nonEmpty, long next) {}

    /** Returns whether an id has the form {@code type|id}. */
    static boolean hasType(String persistenceId) {
        return persistenceId.indexOf('|') > 0;
    }

    /** Returns whether the events of an id are indexed. Nobody reads the wake-up schedules or the lists of remembered entities by type. */
    static boolean isIndexed(String persistenceId) {
        return hasType(persistenceId) && !persistenceId.startsWith("$agenda|") && !persistenceId.startsWith("$roster|");
    }

    static String typeOf(String persistenceId) {
        return persistenceId.substring(0, persistenceId.indexOf('|'));
    }

    /** Adds an entry, and completes when every later read will find it. */
    CompletableFuture<Boolean> add(IndexEntry entry);

    /** Returns the last closed second of a type. */
    CompletableFuture<Long> readLastClosedSecond(String type);

    /** Closes the seconds of a type up to {@code second}, and completes when every later read will see that. */
    CompletableFuture<Boolean> closeUpTo(String type, long second);

    /** Returns the first seconds with entries in a range, whose ends are included. One call covers at most one calendar day. */
    CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long fromSecond, long toSecond);
}
