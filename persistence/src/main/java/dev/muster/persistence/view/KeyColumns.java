package dev.muster.persistence.view;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The columns {@code k0} to {@code k8} of the SQL stores, each with a partial index that leaves out nulls. {@code k0}
 * repeats the id of a row that has a body, so that a scan by id never visits the rows without one.
 */
public final class KeyColumns {
    public static final String ROW_COLUMNS = "id, version, body, k1, k2, k3, k4, k5, k6, k7, k8";

    private KeyColumns() {}

    /** Returns the value of a row's column. */
    public static byte @Nullable [] keyOf(ViewStore.Row row, int index) {
        if (row.body() == null || index > row.keys().size()) {
            return null;
        }
        return index == 0 ? row.id() : row.keys().get(index - 1);
    }

    /** Reads a row from a result with the {@link #ROW_COLUMNS}. */
    public static ViewStore.Row readRow(ResultSet result) throws SQLException {
        List<byte[]> keys = new ArrayList<>();
        for (int index = 1; index <= ViewStore.MAX_INDEXES; index++) {
            byte[] key = result.getBytes(3 + index);
            if (key != null) {
                keys.add(key);
            }
        }
        return new ViewStore.Row(result.getBytes(1), result.getLong(2), result.getBytes(3), keys);
    }

    /** Returns an index after checking that it has a column. */
    public static int requireIndex(int index) {
        if (index < 0 || index > ViewStore.MAX_INDEXES) {
            throw new IllegalArgumentException("index must be 0 to " + ViewStore.MAX_INDEXES + ", was " + index);
        }
        return index;
    }
}
