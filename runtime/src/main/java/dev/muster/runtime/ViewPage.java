package dev.muster.runtime;

import java.util.List;
import java.util.Optional;

/**
 * One page of the result of a {@link ViewQuery}.
 *
 * @param rows the rows, in the order of the query
 * @param next the token for {@link ViewQuery#after}; empty on the last page. It is safe in a URL, and is not encrypted,
 *     so it reveals the last row's id and indexed values
 * @param failedEntities the number of entities in the whole view whose row is missing or outdated, because it could not
 *     be computed; see {@link ViewStatus}
 * @param <R> the class of the rows
 */
public record ViewPage<R>(List<ViewRow<R>> rows, Optional<String> next, long failedEntities) {
    /** Copies the rows. */
    public ViewPage {
        rows = List.copyOf(rows);
    }

    /** Returns the entity ids of the rows. */
    public List<String> ids() {
        return rows.stream().map(ViewRow::id).toList();
    }

    /** Returns the rows without their entity ids. */
    public List<R> values() {
        return rows.stream().map(ViewRow::value).toList();
    }
}
