package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.ViewConnections;
import dev.muster.persistence.view.KeyColumns;
import dev.muster.persistence.view.ViewStore.Range;
import java.util.List;

/**
 * The statement that reads a page of a view. It returns no row unless the table is ready, and otherwise the number of
 * problems with each hit, or once with nulls if there is none.
 *
 * <p>It differs from the schema's {@code scan} functions in how it finds the table's row, which every commit updates.
 * While an old snapshot keeps all versions of that row, a backward scan of the index meets the current one first.
 */
record ViewPageQuery(String sql, List<Object> arguments) {
    /** Leaves only one plan, which follows the indexes whatever the statistics say. It returns no row. */
    static final String PLANNER_SETTINGS = """
            SELECT WHERE set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
                || set_config('enable_sort', 'off', true) || set_config('jit', 'off', true)
                || set_config('max_parallel_workers_per_gather', '0', true)
                || set_config('plan_cache_mode', 'force_generic_plan', true) IS NULL""";

    private static final String PAGE = """
            SELECT t.problem_count, scan_k%1$d_%2$s.*
            FROM (SELECT id, problem_count, name IS NOT NULL AND is_ready AS is_usable FROM muster_views.view_table
                WHERE id <= ? ORDER BY id DESC LIMIT 1) t
            LEFT JOIN LATERAL (%3$s) scan_k%1$d_%2$s ON true
            WHERE t.id = ? AND t.is_usable""";

    private static final String ONE_RANGE = """
            SELECT substr(k%1$d, ? + 1), body FROM muster_views.view_row
            WHERE table_id = t.id AND k%1$d >= ? AND k%1$d < ? ORDER BY k%1$d %2$s LIMIT ?""";

    private static final String SEVERAL_RANGES = """
            SELECT substr(hit.k%1$d, r.prefix_length + 1), hit.body
            FROM unnest(?::int[], ?::bytea[], ?::bytea[]) WITH ORDINALITY r(prefix_length, low, high, n), LATERAL (
                SELECT k%1$d, body FROM muster_views.view_row
                WHERE table_id = t.id AND k%1$d >= r.low AND k%1$d < r.high ORDER BY k%1$d %2$s LIMIT ?) hit
            ORDER BY 1 %2$s, r.n LIMIT ?""";

    static ViewPageQuery of(long table, int index, List<Range> ranges, boolean isDescending, int limit) {
        int column = KeyColumns.requireIndex(index);
        String direction = isDescending ? "desc" : "asc";
        Range first = ranges.get(0);
        return ranges.size() == 1
                ? new ViewPageQuery(
                        PAGE.formatted(column, direction, ONE_RANGE.formatted(column, direction)),
                        List.of(table, first.prefixLength(), first.from(), first.to(), limit, table))
                : new ViewPageQuery(
                        PAGE.formatted(column, direction, SEVERAL_RANGES.formatted(column, direction)),
                        List.of(
                                table,
                                ranges.stream().mapToInt(Range::prefixLength).toArray(),
                                ranges.stream().map(Range::from).toArray(byte[][]::new),
                                ranges.stream().map(Range::to).toArray(byte[][]::new),
                                limit,
                                limit,
                                table));
    }

    /** Returns the text that runs the statement with its planner settings. */
    String script() {
        return ViewConnections.after(PLANNER_SETTINGS, sql);
    }
}
