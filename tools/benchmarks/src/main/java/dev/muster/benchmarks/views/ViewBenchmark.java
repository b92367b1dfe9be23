package dev.muster.benchmarks.views;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchPostgresqlServer;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.harness.WorkDirectory;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** The {@code views} case. Each measurement has a new JVM with default settings, and an empty store. */
public final class ViewBenchmark {
    private static final List<String> MODES = List.of("pages", "lag", "writes", "build", "requests");
    private static final List<String> STORES = List.of("postgresql", "sqlite");
    private static final List<Integer> PAGE_SIZES = List.of(20, 50);
    private static final int MAX_ROWS = 10_000_000;
    private static final int BUILDS = 12;
    private static final int IDLE_LOTS = 1000;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(20);

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final String store;
    private final Supplier<NamedValues> emptyStores;
    private final int rounds;

    private ViewBenchmark(BenchOptions options, ResultSheet sheet, String store, Supplier<NamedValues> emptyStores) {
        this.options = options;
        this.sheet = sheet;
        this.store = store;
        this.emptyStores = emptyStores;
        this.rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
    }

    /** Measures one store after another. PostgreSQL is skipped if it cannot run here, unless {@code --stores} names it. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        sheet.setColumnOrder(List.of("view", "sql", "sql-async", "no-view"));
        BenchCluster.describeMachine(sheet, List.of());
        if (modes.contains("pages")) {
            sheet.addNote("pages: the rows of 100 entities are copied directly in the store to fill the view");
        }
        for (String store : options.choices("stores", Defaults.always(String.join(",", STORES)), STORES)) {
            Optional<String> unavailable = PostgresqlServer.unavailableReason();
            if (store.equals("sqlite")) {
                runOnSqlite(options, sheet, modes);
            } else if (unavailable.isPresent() && !options.has("stores")) {
                sheet.addNote("skipped postgresql: " + unavailable.get());
            } else {
                try (BenchPostgresqlServer server = BenchPostgresqlServer.start()) {
                    sheet.addNote(server.describe());
                    new ViewBenchmark(options, sheet, store, () -> BenchStore.postgresql(server.createDatabase()))
                            .measure(modes);
                }
            }
        }
    }

    private static void runOnSqlite(BenchOptions options, ResultSheet sheet, List<String> modes)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("muster-bench");
        try {
            sheet.addNote("SQLite: synchronous = FULL");
            Supplier<NamedValues> emptyStores =
                    () -> BenchStore.sqlite(directory.resolve(UUID.randomUUID().toString()));
            new ViewBenchmark(options, sheet, "sqlite", emptyStores).measure(modes);
        } finally {
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private void measure(List<String> modes) throws IOException, InterruptedException {
        for (String mode : modes) {
            switch (mode) {
                case "pages" -> {
                    for (int rows : options.intValues("elements", new Defaults("100000,1000000", "10000"), MAX_ROWS)) {
                        measurePages(rows);
                    }
                }
                case "lag" -> measureLag();
                case "writes" -> measureWrites();
                case "requests" -> measureRequestsDuringBuilds();
                default -> measureBuilds();
            }
        }
    }

    private void measurePages(int rows) throws IOException, InterruptedException {
        String cell = store + ": " + rows + " rows";
        NamedValues request = NamedValues.empty().with("seconds", seconds("1"));
        try (BenchProcess node = startNode(cell, Lots.PER_SELLER, true)) {
            node.ask("fill", NamedValues.empty().with("rows", rows), COMMAND_TIMEOUT);
            repeat(cell, "6", round -> {
                for (int size : PAGE_SIZES) {
                    for (String subject : RoundOrder.forRound(List.of("view", "sql", "sql-async"), round)) {
                        NamedValues result =
                                node.ask("pages", request.with("size", size).with("subject", subject), COMMAND_TIMEOUT);
                        add(round, cell, "us per page of " + size, subject, result.getDouble("micros"));
                        add(round, cell, "JVM CPU us per page of " + size, subject, result.getDouble("cpu"));
                    }
                }
            });
        }
    }

    private void measureLag() throws IOException, InterruptedException {
        int rate = options.intValue("rate", new Defaults("1000", "100"), 10_000);
        String cell = store + ": " + rate + " writes/s";
        try (BenchProcess node = startNode(cell, rate * seconds("5"), true)) {
            repeat(cell, "5", round -> {
                NamedValues result = node.ask("lag", NamedValues.empty().with("rate", rate), COMMAND_TIMEOUT);
                add(round, cell, "commit to row p50 ms", "view", result.getDouble("p50"));
                add(round, cell, "commit to row p99 ms", "view", result.getDouble("p99"));
                add(round, cell, "write p99 ms", "view", result.getDouble("writeP99"));
            });
        }
    }

    private void measureWrites() throws IOException, InterruptedException {
        String cell = store + ": another type, " + ViewNode.IN_FLIGHT + " in flight";
        NamedValues request = NamedValues.empty().with("seconds", seconds("3"));
        try (BenchProcess withView = startNode(cell, IDLE_LOTS, true);
                BenchProcess withoutView = startNode(cell, IDLE_LOTS, false)) {
            repeat(cell, "6", round -> {
                for (String subject : RoundOrder.forRound(List.of("view", "no-view"), round)) {
                    NamedValues result =
                            (subject.equals("view") ? withView : withoutView).ask("writes", request, COMMAND_TIMEOUT);
                    add(round, cell, "writes/s", subject, result.getDouble("rate"));
                    add(round, cell, "CPU us", subject, result.getDouble("cpu"));
                }
            });
        }
    }

    private void measureBuilds() throws IOException, InterruptedException {
        int entities = options.intValue("entities", new Defaults("20000", "1000"), 1_000_000);
        String cell = store + ": build of " + entities + " entities";
        try (BenchProcess node = startNode(cell, entities, false)) {
            repeat(cell, "2", round -> {
                NamedValues result = node.ask("build", NamedValues.empty(), COMMAND_TIMEOUT);
                add(round, cell, "rows/s", "view", result.getDouble("rate"));
            });
        }
    }

    private void measureRequestsDuringBuilds() throws IOException, InterruptedException {
        int entities = options.intValue("entities", new Defaults("20000", "1000"), 1_000_000);
        String cell = store + ": requests during " + BUILDS + " builds";
        NamedValues request = NamedValues.empty().with("seconds", seconds("5"));
        try (BenchProcess node = startNode(cell, entities, false)) {
            repeat(cell, "2", round -> {
                for (String subject : RoundOrder.forRound(List.of("view", "no-view"), round)) {
                    NamedValues result = node.ask(
                            "requests", request.with("builds", subject.equals("view") ? BUILDS : 0), COMMAND_TIMEOUT);
                    add(round, cell, "p50 ms", subject, result.getDouble("p50") / 1e3);
                    add(round, cell, "p99 ms", subject, result.getDouble("p99") / 1e3);
                    if (subject.equals("view")) {
                        add(round, cell, "rows/s", subject, result.getDouble("rows"));
                    }
                }
            });
        }
    }

    private interface Round {
        /** Runs a round. The rounds that only warm up have negative numbers. */
        void run(int round) throws IOException, InterruptedException;
    }

    private void repeat(String cell, String defaultWarmUps, Round body) throws IOException, InterruptedException {
        int warmUps = options.intValue("warm-ups", new Defaults(defaultWarmUps, "1"), 1000);
        for (int round = -warmUps; round < rounds; round++) {
            sheet.reportProgress(cell + (round < 0 ? ", warming up" : ", round " + (round + 1)));
            body.run(round);
        }
    }

    private void add(int round, String cell, String figure, String subject, double value) {
        if (round >= 0) {
            sheet.add(cell, figure, subject, value);
        }
    }

    private int seconds(String defaultSeconds) {
        return options.intValue("seconds", new Defaults(defaultSeconds, "1"), 60);
    }

    private BenchProcess startNode(String cell, int lots, boolean hasView) throws IOException, InterruptedException {
        sheet.reportProgress(cell + ", starting");
        BenchProcess node = BenchProcess.start(store, ViewNode.class, List.of(), NamedValues.empty());
        boolean hasStarted = false;
        try {
            node.awaitReady();
            node.ask("start", emptyStores.get().with("lots", lots).with("hasView", hasView), COMMAND_TIMEOUT);
            hasStarted = true;
            return node;
        } finally {
            if (!hasStarted) {
                node.close();
            }
        }
    }
}
