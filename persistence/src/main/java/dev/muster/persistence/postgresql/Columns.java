package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/** Turns a batch of requests into the array arguments of a function, one for each field. */
final class Columns {
    /** A query stops adding rows to its result at about this size. */
    static final long MAX_RESULT_BYTES = 4 << 20;

    private Columns() {}

    static <A, R> long[] longs(List<Request<A, R>> batch, ToLongFunction<A> field) {
        long[] values = new long[batch.size()];
        Arrays.setAll(values, index -> field.applyAsLong(batch.get(index).argument()));
        return values;
    }

    static <A, R> int[] ints(List<Request<A, R>> batch, ToIntFunction<A> field) {
        int[] values = new int[batch.size()];
        Arrays.setAll(values, index -> field.applyAsInt(batch.get(index).argument()));
        return values;
    }

    static <A, R> byte[][] bytes(List<Request<A, R>> batch, Function<A, byte[]> field) {
        byte[][] values = new byte[batch.size()][];
        Arrays.setAll(values, index -> field.apply(batch.get(index).argument()));
        return values;
    }

    /**
     * Handles the result of a function that takes a single write. A rejected write stays undecided, so that its next
     * attempt uses the function for batches, which returns the reason.
     */
    static Session.RowHandler succeedIfAccepted(Request<?, Boolean> request) {
        return row -> {
            if (row.getBoolean(1)) {
                request.succeed(true);
            }
        };
    }

    /** Returns the request that a row belongs to. Its first column counts the requests from 1. */
    static <A, R> Request<A, R> requestOf(List<Request<A, R>> batch, ResultSet row) throws SQLException {
        return batch.get(row.getInt(1) - 1);
    }
}
