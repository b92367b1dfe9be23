package dev.muster.persistence.sqlite;

import static dev.muster.persistence.view.ViewStore.MAX_INDEXES;

import dev.muster.persistence.view.KeyColumns;
import dev.muster.persistence.view.ViewStore.Answer;
import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Problem;
import dev.muster.persistence.view.ViewStore.Progress;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The SQL operations on the tables that hold the rows of all views.
 *
 * <p>A rescue leaves them out, because they could be ahead of the rescued entities. It recognizes records by their
 * column types, so no record here may look like one of the journal. That rules out {@code AUTOINCREMENT}, whose counter
 * looks like the row of {@code store}, and an index on the name, whose entries look like persistence ids.
 */
final class ViewTables {
    static final int VERSION = 1;

    private static final int MAX_PURGED_ROWS = 500;

    /** A table whose name is null is retired. */
    private static final List<String> TABLES = List.of("""
            CREATE TABLE view_schema (
                version INTEGER NOT NULL,
                last_table_id INTEGER NOT NULL)""", """
            CREATE TABLE view_table (
                id INTEGER PRIMARY KEY,
                name TEXT,
                step INTEGER NOT NULL DEFAULT 0,
                log_offset TEXT NOT NULL DEFAULT '',
                scan_position TEXT NOT NULL DEFAULT '',
                is_ready INTEGER NOT NULL DEFAULT 0,
                change_count INTEGER NOT NULL DEFAULT 0,
                problem_count INTEGER NOT NULL DEFAULT 0)""", """
            CREATE TABLE view_row (
                table_id INTEGER NOT NULL,
                id BLOB NOT NULL,
                version INTEGER NOT NULL,
                body BLOB,
                k0 BLOB, k1 BLOB, k2 BLOB, k3 BLOB, k4 BLOB, k5 BLOB, k6 BLOB, k7 BLOB, k8 BLOB,
                PRIMARY KEY (table_id, id))""", """
            CREATE TABLE view_problem (
                table_id INTEGER NOT NULL,
                id BLOB NOT NULL,
                since_millis INTEGER NOT NULL,
                body BLOB NOT NULL,
                PRIMARY KEY (table_id, id))""");

    private static final String SELECT_TABLES = """
            SELECT id, name, step, log_offset, scan_position, is_ready, change_count, problem_count
            FROM view_table WHERE name IS NOT NULL""";

    private static final String SELECT_READY =
            "SELECT problem_count FROM view_table WHERE id = ? AND name IS NOT NULL AND is_ready";

    private static final String SELECT_ROW =
            "SELECT " + KeyColumns.ROW_COLUMNS + " FROM view_row WHERE table_id = ? AND id = ?";
    private static final String PUT_ROW = """
            INSERT INTO view_row VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
            ON CONFLICT (table_id, id) DO UPDATE SET version = excluded.version, body = excluded.body,
                k0 = excluded.k0, k1 = excluded.k1, k2 = excluded.k2, k3 = excluded.k3, k4 = excluded.k4,
                k5 = excluded.k5, k6 = excluded.k6, k7 = excluded.k7, k8 = excluded.k8
            WHERE version <= excluded.version""";

    private static final String IN_RANGE =
            " FROM view_row INDEXED BY view_row_k# WHERE table_id = ? AND k# >= ? AND k# < ?";

    /** With a plain parameter as its limit, SQLite would compile the statement again for every call. */
    private static final String LIMIT = " LIMIT ? + 0";

    private static final List<String> SCANS_UP = forEachIndex("SELECT k#, body" + IN_RANGE + " ORDER BY k#" + LIMIT);
    private static final List<String> SCANS_DOWN =
            forEachIndex("SELECT k#, body" + IN_RANGE + " ORDER BY k# DESC" + LIMIT);
    private static final List<String> COUNTS = forEachIndex("SELECT count(*)" + IN_RANGE);

    private static final Comparator<Hit> BY_POSITION = Comparator.comparing(Hit::position, Arrays::compareUnsigned);

    private ViewTables() {}

    /**
     * Returns whether the file has the tables.
     *
     * @throws IllegalStateException if they have another version
     */
    static boolean exist(JournalConnection db) throws SQLException {
        if (db.queryLong("SELECT count(*) FROM sqlite_master WHERE name = 'view_schema'") == 0) {
            return false;
        }
        long version = db.queryLong("SELECT version FROM view_schema");
        if (version != VERSION) {
            throw new IllegalStateException("The views in the journal file have format version " + version
                    + ", but this release supports only " + VERSION
                    + "; run the release that wrote them or a later one.");
        }
        return true;
    }

    static Table open(JournalConnection db, String name) throws SQLException {
        if (!exist(db)) {
            db.executeAll(TABLES);
            db.executeAll(forEachIndex("CREATE INDEX view_row_k# ON view_row (table_id, k#) WHERE k# IS NOT NULL"));
            db.update("INSERT INTO view_schema VALUES (?, 0)", VERSION);
        }
        List<Table> found = selectTables(db, SELECT_TABLES + " AND name = ?", name);
        if (!found.isEmpty()) {
            return found.get(0);
        }
        db.update("UPDATE view_schema SET last_table_id = last_table_id + 1");
        long id = db.queryLong("SELECT last_table_id FROM view_schema");
        db.update("INSERT INTO view_table (id, name) VALUES (?, ?)", id, name);
        return new Table(id, name, 0, Progress.NONE, 0, 0);
    }

    static List<Table> list(JournalConnection db) throws SQLException {
        return selectTables(db, SELECT_TABLES + " ORDER BY id");
    }

    static Optional<Table> commit(
            JournalConnection db,
            long table,
            long step,
            Progress progress,
            List<Row> rows,
            List<Problem> problems,
            List<byte[]> solved)
            throws SQLException {
        List<Table> found = selectTables(db, SELECT_TABLES + " AND id = ? AND step = ?", table, step);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        Table former = found.get(0);
        long changeCount = former.changeCount() + putRows(db, table, rows);
        long problemCount = former.problemCount();
        for (byte[] id : problemCount == 0 ? List.<byte[]>of() : solved) {
            problemCount -= db.update("DELETE FROM view_problem WHERE table_id = ? AND id = ?", table, id);
        }
        problemCount += putProblems(db, table, problems);
        if (problemCount != former.problemCount()
                || progress.isReady() != former.progress().isReady()) {
            changeCount++;
        }
        db.update(
                """
                UPDATE view_table SET step = step + 1, log_offset = ?, scan_position = ?, is_ready = ?,
                    change_count = ?, problem_count = ?
                WHERE id = ?""", progress.offset(), progress.scanPosition(), progress.isReady(), changeCount, problemCount, table);
        return Optional.of(new Table(table, former.name(), step + 1, progress, changeCount, problemCount));
    }

    static boolean write(JournalConnection db, long table, List<Row> rows) throws SQLException {
        if (db.queryLong("SELECT count(*) FROM view_table WHERE id = ? AND name IS NOT NULL", table) == 0) {
            return false;
        }
        db.update(
                "UPDATE view_table SET change_count = change_count + ? WHERE id = ?", putRows(db, table, rows), table);
        return true;
    }

    static List<Row> read(JournalConnection db, long table, List<byte[]> ids) throws SQLException {
        List<Row> found = new ArrayList<>();
        for (byte[] id : ids) {
            try (ResultSet row = db.query(SELECT_ROW, table, id)) {
                if (row.next()) {
                    found.add(KeyColumns.readRow(row));
                }
            }
        }
        return found;
    }

    static Optional<Answer<List<Hit>>> scan(
            JournalConnection db, long table, int index, List<Range> ranges, boolean isDescending, int limit)
            throws SQLException {
        String sql = (isDescending ? SCANS_DOWN : SCANS_UP).get(KeyColumns.requireIndex(index));
        return queryIfReady(db, table, same -> {
            List<Hit> hits = new ArrayList<>();
            for (Range range : ranges) {
                try (ResultSet rows = db.query(sql, table, range.from(), range.to(), limit)) {
                    while (rows.next()) {
                        byte[] key = rows.getBytes(1);
                        hits.add(new Hit(Arrays.copyOfRange(key, range.prefixLength(), key.length), rows.getBytes(2)));
                    }
                }
                if (ranges.size() > 1) {
                    hits.sort(isDescending ? BY_POSITION.reversed() : BY_POSITION);
                    hits.subList(Math.min(limit, hits.size()), hits.size()).clear();
                }
            }
            return hits;
        });
    }

    static Optional<Answer<Long>> count(JournalConnection db, long table, int index, List<Range> ranges)
            throws SQLException {
        String sql = COUNTS.get(KeyColumns.requireIndex(index));
        return queryIfReady(db, table, same -> {
            long count = 0;
            for (Range range : ranges) {
                count += db.queryLong(sql, table, range.from(), range.to());
            }
            return count;
        });
    }

    static List<Problem> listProblems(JournalConnection db, long table, byte[] afterId, int limit) throws SQLException {
        List<Problem> problems = new ArrayList<>();
        try (ResultSet rows = db.query("""
                SELECT id, since_millis, body FROM view_problem
                WHERE table_id = (SELECT id FROM view_table WHERE id = ? AND name IS NOT NULL) AND id > ?
                ORDER BY id LIMIT ?""", table, afterId, limit)) {
            while (rows.next()) {
                problems.add(new Problem(rows.getBytes(1), rows.getLong(2), rows.getBytes(3)));
            }
        }
        return problems;
    }

    static boolean retire(JournalConnection db, long table) throws SQLException {
        return db.update("UPDATE view_table SET name = NULL WHERE id = ?", table) > 0;
    }

    /** Returns the id of a retired table, or 0 if there is none. */
    static long findRetired(JournalConnection db) throws SQLException {
        return db.queryLong("SELECT min(id) FROM view_table WHERE name IS NULL");
    }

    static boolean purge(JournalConnection db) throws SQLException {
        long table = findRetired(db);
        for (String name : List.of("view_row", "view_problem")) {
            String sql = "DELETE FROM # WHERE rowid IN (SELECT rowid FROM # WHERE table_id = ? LIMIT ?)";
            if (db.update(sql.replace("#", name), table, MAX_PURGED_ROWS) == MAX_PURGED_ROWS) {
                return true;
            }
        }
        db.update("DELETE FROM view_table WHERE id = ?", table);
        return findRetired(db) != 0;
    }

    /** The result of the first statement stays open, so that all statements read the same snapshot. */
    private static <T> Optional<Answer<T>> queryIfReady(
            JournalConnection db, long table, JournalConnection.SqlWork<T> query) throws SQLException {
        try (ResultSet ready = db.query(SELECT_READY, table)) {
            return ready.next() ? Optional.of(new Answer<>(query.run(db), ready.getLong(1))) : Optional.empty();
        }
    }

    /** Returns how many rows were not older than the stored ones. */
    private static int putRows(JournalConnection db, long table, List<Row> rows) throws SQLException {
        int accepted = 0;
        @Nullable Object[] values = new Object[5 + MAX_INDEXES];
        values[0] = table;
        for (Row row : rows) {
            values[1] = row.id();
            values[2] = row.version();
            values[3] = row.body();
            for (int index = 0; index <= MAX_INDEXES; index++) {
                values[4 + index] = KeyColumns.keyOf(row, index);
            }
            accepted += db.update(PUT_ROW, values);
        }
        return accepted;
    }

    /** Returns how many of the problems are new. */
    private static int putProblems(JournalConnection db, long table, List<Problem> problems) throws SQLException {
        int added = 0;
        for (Problem problem : problems) {
            String update = "UPDATE view_problem SET body = ? WHERE table_id = ? AND id = ?";
            if (db.update(update, problem.body(), table, problem.id()) == 0) {
                added += db.update(
                        "INSERT INTO view_problem VALUES (?, ?, ?, ?)",
                        table,
                        problem.id(),
                        problem.sinceMillis(),
                        problem.body());
            }
        }
        return added;
    }

    private static List<Table> selectTables(JournalConnection db, String sql, Object... values) throws SQLException {
        List<Table> tables = new ArrayList<>();
        try (ResultSet rows = db.query(sql, values)) {
            while (rows.next()) {
                tables.add(new Table(
                        rows.getLong(1),
                        rows.getString(2),
                        rows.getLong(3),
                        new Progress(rows.getString(4), rows.getString(5), rows.getBoolean(6)),
                        rows.getLong(7),
                        rows.getLong(8)));
            }
        }
        return tables;
    }

    private static List<String> forEachIndex(String sql) {
        return IntStream.rangeClosed(0, MAX_INDEXES)
                .mapToObj(index -> sql.replace("#", Integer.toString(index)))
                .toList();
    }
}
