package dev.muster.persistence.view;

import org.jspecify.annotations.Nullable;

/**
 * The columns {@code k0} to {@code k8} of the SQL stores, each with a partial index that leaves out nulls. {@code k0}
 * repeats the id of a row that has a body, so that a scan by id never visits the rows without one.
 */
public final class KeyColumns {
    private KeyColumns() {}

    /** Returns the value of a row's column. */
    public static byte @Nullable [] keyOf(ViewStore.Row row, int index) {
        if (row.body() == null || index > row.keys().size()) {
            return null;
        }
        return index == 0 ? row.id() : row.keys().get(index - 1);
    }

    /** Returns an index after checking that it has a column. */
    public static int requireIndex(int index) {
        if (index < 0 || index > ViewStore.MAX_INDEXES) {
            throw new IllegalArgumentException("index must be 0 to " + ViewStore.MAX_INDEXES + ", was " + index);
        }
        return index;
    }
}
