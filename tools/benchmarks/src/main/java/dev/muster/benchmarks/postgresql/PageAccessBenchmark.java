package dev.muster.benchmarks.postgresql;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * The {@code pg-pages} case. Counts the pages that the server accesses for each operation of the PostgreSQL store,
 * while its tables grow and then beside an old snapshot. The statistics stay those of nearly empty tables.
 */
public final class PageAccessBenchmark {
    private static final int SAMPLES = 200;
    private static final int BATCH = 100;
    private static final int COMMITS_PER_POLL = 100;

    private static final String POLLS = "query LIKE '%muster.advance_log%'";

    /** Everything but the polls and sweeps, which also run in the background. */
    private static final String REQUESTS =
            "query LIKE '%muster.%' AND query NOT LIKE '%muster.sweep_log%' AND NOT " + POLLS;

    private final ResultSheet sheet;
    private final Connection admin;
    private final StoreOperations store;
    private final Random random = new Random(1);
    private final Set<Integer> usedNumbers = new HashSet<>();
    private int rows;

    private PageAccessBenchmark(ResultSheet sheet, Connection admin, StoreOperations store) {
        this.sheet = sheet;
        this.admin = admin;
        this.store = store;
    }

    public static void run(BenchOptions options, ResultSheet sheet) {
        List<Integer> sizes = options.intValues("entities", new Defaults("100000,5000000", "10000"), 100_000_000);
        int commits = options.intValue("events", new Defaults("100000", "1000"), 10_000_000);
        int minSize = SAMPLES * (sizes.size() + 1);
        if (sizes.stream().anyMatch(size -> size < minSize)) {
            throw new IllegalArgumentException("--entities must be at least " + minSize + ", was " + sizes);
        }
        try (PostgresqlServer server = PostgresqlServer.start(
                "shared_preload_libraries=pg_stat_statements", "fsync=off", "full_page_writes=off", "autovacuum=off")) {
            String url = server.createDatabase();
            try (Connection admin = DriverManager.getConnection(url);
                    StoreOperations store = new StoreOperations(url)) {
                new PageAccessBenchmark(sheet, admin, store)
                        .measureAll(url, sizes.stream().sorted().distinct().toList(), commits);
            }
        } catch (SQLException failed) {
            throw new IllegalStateException(failed.getMessage(), failed);
        }
    }

    private void measureAll(String url, List<Integer> sizes, int commits) throws SQLException {
        sheet.addNote("PostgreSQL " + query(admin, "SHOW server_version") + " without autovacuum; each figure is the"
                + " mean of " + SAMPLES + " operations, from shared_blks_hit + shared_blks_read of pg_stat_statements");
        query(admin, "CREATE EXTENSION pg_stat_statements", "VACUUM ANALYZE");
        store.makePlans();
        for (int size : sizes) {
            sheet.reportProgress("filling to " + size + " rows");
            fillTo(size);
            measureColumn(size + " rows");
        }
        try (Connection dump = DriverManager.getConnection(url)) {
            // With a transaction id, it also holds back the oldest running transaction.
            query(dump, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT pg_current_xact_id()");
            sheet.reportProgress("writing beside an old snapshot");
            for (int i = 1; i <= commits; i++) {
                store.writeToHotEntityAndState();
                if (i % COMMITS_PER_POLL == 0) {
                    store.skipToEndOfLog();
                }
            }
            measureColumn("old snapshot");
        }
    }

    /** Adds entities, each with an event, a snapshot, a state and a log row, whose bodies are copies of the first. */
    private void fillTo(int size) throws SQLException {
        query(admin, String.format(Locale.ROOT, """
            BEGIN;
            SELECT FROM muster.log_cursor WHERE name = 'head' FOR UPDATE;
            INSERT INTO muster.entity (key, epoch, owner, last_nr, slice, id, type)
            SELECT 1000000000 + n, 1, 1, 1, 0, ('Filled|' || lpad(n::text, 9, '0'))::bytea, 'Filled' FROM generate_series(%1$d, %2$d) n;
            INSERT INTO muster.event (key, nr, is_event, body)
            SELECT 1000000000 + n, 1, true, (SELECT body FROM muster.event ORDER BY key, nr LIMIT 1)
            FROM generate_series(%1$d, %2$d) n;
            INSERT INTO muster.snapshot (id, nr, stored_millis, body)
            SELECT ('Filled|' || lpad(n::text, 9, '0'))::bytea, 1, 1, (SELECT body FROM muster.snapshot WHERE id = 'Template|1')
            FROM generate_series(%1$d, %2$d) n;
            INSERT INTO muster.state (epoch, owner, revision, id, body)
            SELECT 1, 1, 1, ('Filled|' || lpad(n::text, 9, '0'))::bytea, (SELECT body FROM muster.state WHERE id = 'Template|1')
            FROM generate_series(%1$d, %2$d) n;
            INSERT INTO muster.log (position, stored_at, type, keys, nrs, slices)
            SELECT (SELECT muster.log_head()) + n - %1$d + 1, now(), 'Filled', ARRAY[1000000000 + n], '{1}', '{0}'
            FROM generate_series(%1$d, %2$d) n;
            UPDATE muster.log_cursor SET position = (SELECT max(position) FROM muster.log) WHERE name = 'head';
            COMMIT""", rows + 1, size));
        rows = size;
    }

    private void measureColumn(String column) throws SQLException {
        sheet.reportProgress(column);
        List<String> ids = IntStream.generate(() -> 1 + random.nextInt(rows))
                .filter(usedNumbers::add)
                .limit(SAMPLES)
                .mapToObj(number -> String.format(Locale.ROOT, "Filled|%09d", number))
                .toList();
        Sampler sampler = new Sampler(column);
        sampler.measure("fence of a journal", i -> store.fenceJournal(ids.get(i)));
        sampler.measure("fence of a new journal", i -> store.fenceJournal(ids.get(i) + "-new"));
        sampler.measure("fence of a state", i -> store.fenceState(ids.get(i)));
        sampler.measure("append", i -> store.append(ids.get(i), 1).join());
        sampler.measure("append of 3 events", i -> store.append(ids.get(i), 3).join());
        sampler.measure("batch append, per entity", i -> {
            if (i % BATCH == 0) {
                store.awaitAll(ids.subList(i, i + BATCH), id -> store.append(id, 1));
            }
        });
        sampler.measure("state write", i -> store.writeState(ids.get(i)).join());
        sampler.measure("batch state write, per state", i -> {
            if (i % BATCH == 0) {
                store.awaitAll(ids.subList(i, i + BATCH), store::writeState);
            }
        });
        sampler.measure("snapshot save", i -> store.saveSnapshot(ids.get(i)));
        sampler.measure("load of 6 events", i -> store.replay(ids.get(i)));
        sampler.measure("load of a snapshot", i -> store.loadSnapshot(ids.get(i)));
        sampler.measure("load of a state", i -> store.loadState(ids.get(i)));
        sampler.measureLog(ids);
        sampler.measure("deletion of 3 events", i -> store.deleteTo(ids.get(i), 3));
        sampler.measure("erasure", i -> store.erase(ids.get(i)));
        sampler.measure(
                "append to the hot entity",
                i -> store.append(StoreOperations.HOT, 1).join());
        sampler.measure(
                "write of the hot state",
                i -> store.writeState(StoreOperations.HOT).join());
        sampler.measure("fence of the hot entity", i -> store.fenceJournal(StoreOperations.HOT));
    }

    /** Returns the first value of the last statement's result, or an empty string. */
    private static String query(Connection connection, String... statements) throws SQLException {
        String value = "";
        for (String sql : statements) {
            try (Statement statement = connection.createStatement()) {
                ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
                value = row != null && row.next() ? row.getString(1) : "";
            }
        }
        return value;
    }

    /** Measures the figures of one column. */
    private final class Sampler {
        private final String column;

        Sampler(String column) {
            this.column = column;
        }

        void measure(String operation, IntConsumer sample) throws SQLException {
            repeat(sample);
            add(operation, REQUESTS, Integer.toString(SAMPLES));
        }

        void measureLog(List<String> ids) throws SQLException {
            store.skipToEndOfLog();
            repeat(i -> store.readLog());
            add("idle poll", POLLS, "sum(calls)");
            repeat(i -> {
                store.append(ids.get(i), 1).join();
                store.readLog();
            });
            add("poll that numbers an event", POLLS, Integer.toString(SAMPLES));
            add("log read of an event", "query LIKE '%muster.read_log%'", Integer.toString(SAMPLES));
        }

        private void repeat(IntConsumer sample) throws SQLException {
            query(admin, "SELECT pg_stat_statements_reset()");
            IntStream.range(0, SAMPLES).forEach(sample);
        }

        private void add(String operation, String statements, String divisor) throws SQLException {
            String pages = query(
                    admin,
                    "SELECT sum(shared_blks_hit + shared_blks_read) / " + divisor + " FROM pg_stat_statements WHERE "
                            + statements);
            sheet.add(operation, "pages", column, Double.parseDouble(pages));
        }
    }
}
