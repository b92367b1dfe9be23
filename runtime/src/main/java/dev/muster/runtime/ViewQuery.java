package dev.muster.runtime;

import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import java.util.Collection;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A query of a {@link View}, as returned by {@link Node#view}. Each method that narrows or sorts it returns a new query,
 * so instances are immutable and thread safe.
 *
 * <p>Conditions are joined by AND, and must match one index: {@code is} and {@code in} on its first fields, and then a
 * range on the next field or an order by the next fields. {@link #page}, {@link #count} and {@link #watch} throw
 * {@link IllegalArgumentException} for any other query, with the index to add. Rows that tie are ordered by the
 * remaining fields of the index, and then by their entity ids.
 *
 * <p>A stage fails with {@link ViewUnavailable} if the view is still being built after ten seconds, or its database
 * fails. Callbacks run on a pool where they may block.
 *
 * @param <R> the class of the rows
 */
public interface ViewQuery<R> {
    /** The largest size of a page. */
    int MAX_PAGE_SIZE = 1000;

    /**
     * The conditions on one field. A range never matches an absent value, which is null or an empty {@code Optional}.
     *
     * @param <R> the class of the rows
     * @param <V> the type of the field
     */
    interface Condition<R, V extends @Nullable Object> {
        /** Selects the rows whose field equals a value. Numbers and points in time are compared by magnitude. */
        ViewQuery<R> is(V value);

        /** Selects the rows whose field equals any of the values. A query may have 100 combinations of such values. */
        ViewQuery<R> in(Collection<? extends V> values);

        /** Selects the rows whose field is absent. */
        ViewQuery<R> isAbsent();

        /** Selects the rows whose field is greater than or equal to a value. */
        ViewQuery<R> atLeast(V value);

        /** Selects the rows whose field is greater than a value. */
        ViewQuery<R> above(V value);

        /** Selects the rows whose field is less than or equal to a value. */
        ViewQuery<R> atMost(V value);

        /** Selects the rows whose field is less than a value. */
        ViewQuery<R> below(V value);

        /** Selects the rows whose field is a text with a prefix. It is a range, case-sensitive and has no wildcards. */
        ViewQuery<R> startsWith(String prefix);
    }

    /** Starts a condition on a field. */
    <V extends @Nullable Object> Condition<R, V> where(View.Field<R, V> field);

    /**
     * Sorts by a field, after the fields of earlier calls. All fields of a query are sorted in the same direction.
     * Absent values come first, texts are ordered by code points, and enums by the order of their constants.
     */
    ViewQuery<R> ascending(View.Field<R, ?> field);

    /** Sorts by a field in the reverse order of {@link #ascending}. */
    ViewQuery<R> descending(View.Field<R, ?> field);

    /**
     * Continues after an earlier page of the same query, on any node. Pages are not a snapshot, so a row whose sort
     * value changes between them can appear twice or not at all.
     *
     * @param token the value of {@link ViewPage#next}; null or empty for the first page. For any other text,
     *     {@link #page} and {@link #watch} throw {@link InvalidPageToken}
     */
    ViewQuery<R> after(@Nullable String token);

    /**
     * Makes the result reflect every write of an entity, and its erasure, that was acknowledged before the query runs.
     * A query can include 100 entities. If the row of one cannot be computed, the stage fails with
     * {@link dev.muster.sharding.EntityFailed}.
     */
    ViewQuery<R> including(String entityId);

    /**
     * Sets the caller's context, which selects the rows of a {@linkplain View#restrictedTo restricted} view. By default, a
     * query has the context of the handler that runs it, or none. If it lacks the view's entry, {@link #page},
     * {@link #count} and {@link #watch} throw {@link dev.muster.sharding.RequestRejected} with the code {@code forbidden}.
     */
    ViewQuery<R> withContext(RequestContext context);

    /** Returns the first rows, at most {@code size} of them, which is between 1 and {@link #MAX_PAGE_SIZE}. */
    CompletionStage<ViewPage<R>> page(int size);

    /** Counts the rows that match, whatever the token. It takes time in proportion to their number. */
    CompletionStage<Long> count();

    /**
     * Publishes the {@link #page}, and again whenever it has changed. A slow subscriber gets only the newest page. The
     * subscription waits while the view is unavailable, and lasts until it is canceled or its node stops.
     */
    LivePublisher<ViewPage<R>> watch(int size);

    /** Returns the status of the whole view, whatever the conditions. Does not wait for a build. */
    CompletionStage<ViewStatus> status();
}
