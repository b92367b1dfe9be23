package dev.muster.suites.soak;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The size of the shop's store, in three parts that grow differently.
 *
 * <p>An erased entity leaves a few small rows for good: its id, which fences former owners, the log entry that tells
 * consumers about the gap, and the position up to which its events were forwarded. A shard's wake-up schedule grows by a
 * row per change until it is compacted. All other rows are live data.
 *
 * @param liveEntities the number of the shop's entities that have data
 * @param liveBytes the size of the live data, including the rows that Muster keeps for itself
 * @param erasedBytes the size of the rows that erased entities have left
 * @param longestSchedule the largest number of rows in one wake-up schedule
 * @param diskBytes the size of all tables and indexes, including their free space
 * @param details the rows and bytes by table and entity type, for finding the cause of a leak
 */
record StoreUsage(
        long liveEntities,
        long liveBytes,
        long erasedEntities,
        long erasedBytes,
        long longestSchedule,
        long diskBytes,
        String details) {
    private static final String ROWS = """
            WITH typed(name, id, bytes) AS (
                SELECT CASE WHEN EXISTS (SELECT FROM muster.event WHERE key = e.key) THEN 'entity' ELSE 'tombstone' END,
                    id, pg_column_size(e) FROM muster.entity e
                UNION ALL SELECT CASE WHEN body IS NULL THEN 'tombstone' ELSE 'state' END, id, pg_column_size(s)
                    FROM muster.state s
                UNION ALL SELECT 'event', id, pg_column_size(e) FROM muster.event e JOIN muster.entity USING (key)
                UNION ALL SELECT 'snapshot', id, pg_column_size(s) FROM muster.snapshot s
                UNION ALL SELECT 'log', type, pg_column_size(l) FROM muster.log l
                UNION ALL SELECT 'pending', type, pg_column_size(p) FROM muster.pending p
                UNION ALL SELECT 'writer', '', pg_column_size(w) FROM muster.writer w
                UNION ALL SELECT 'cluster_record', '', pg_column_size(c) FROM muster.cluster_record c)
            SELECT name, split_part(encode(id, 'escape'), '|', 1) AS type, count(*) AS row_count, sum(bytes) AS bytes
            FROM typed GROUP BY 1, 2 ORDER BY 1, 2""";
    private static final String DISK_BYTES =
            "SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables WHERE schemaname = 'muster'";

    private static final String LONGEST_SCHEDULE = """
            SELECT max(row_count) FROM (SELECT count(*) AS row_count FROM muster.event JOIN muster.entity USING (key)
                WHERE encode(id, 'escape') LIKE '$agenda|%' GROUP BY key) schedules""";

    private static final Set<String> SHOP_TYPES = Set.of("Order", "Checkout", "Customer", "Stock");

    /** The rows of one entity type in one table. All tombstones count as the table {@code tombstone}. */
    private record Rows(String table, String type, long count, long bytes) {
        boolean areTombstones() {
            return table.equals("tombstone");
        }

        /** Nearly all orders are erased, so the few rows of the others are not told apart. */
        boolean areLeftByErasure() {
            return areTombstones() || type.equals("muster-forwarder") || (table.equals("log") && type.equals("Order"));
        }

        boolean areLiveData() {
            return !areLeftByErasure() && !(table.equals("event") && type.equals("$agenda"));
        }

        boolean areLiveEntities() {
            return SHOP_TYPES.contains(type) && (table.equals("entity") || table.equals("state"));
        }
    }

    static StoreUsage measure(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            List<Rows> rows = readRows(statement);
            return new StoreUsage(
                    rows.stream()
                            .filter(Rows::areLiveEntities)
                            .mapToLong(Rows::count)
                            .sum(),
                    rows.stream()
                            .filter(Rows::areLiveData)
                            .mapToLong(Rows::bytes)
                            .sum(),
                    rows.stream()
                            .filter(Rows::areTombstones)
                            .mapToLong(Rows::count)
                            .sum(),
                    rows.stream()
                            .filter(Rows::areLeftByErasure)
                            .mapToLong(Rows::bytes)
                            .sum(),
                    readNumber(statement, LONGEST_SCHEDULE),
                    readNumber(statement, DISK_BYTES),
                    rows.stream().map(Rows::toString).collect(Collectors.joining("\n")));
        }
    }

    private static long readNumber(Statement statement, String query) throws SQLException {
        try (ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    private static List<Rows> readRows(Statement statement) throws SQLException {
        List<Rows> rows = new ArrayList<>();
        try (ResultSet row = statement.executeQuery(ROWS)) {
            while (row.next()) {
                rows.add(new Rows(
                        row.getString("name"), row.getString("type"), row.getLong("row_count"), row.getLong("bytes")));
            }
        }
        return rows;
    }
}
