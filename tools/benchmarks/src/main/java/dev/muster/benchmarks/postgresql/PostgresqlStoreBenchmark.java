package dev.muster.benchmarks.postgresql;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchPostgresqlServer;
import dev.muster.benchmarks.store.BenchStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The {@code postgresql} case. Compares Muster's fenced writes, through the store and through entities, with one
 * unfenced {@code INSERT} per commit. Each subject has its own JVM and its own database on one server.
 */
public final class PostgresqlStoreBenchmark {
    private static final String BASELINE = "insert";
    private static final List<String> MUSTER_SUBJECTS = List.of("journal", "entity");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    /** The store adds events to the event log up to a second after their commit. That work belongs to their round. */
    private static final Duration SETTLE_TIME = Duration.ofMillis(1200);

    private final ResultSheet sheet;
    private final int rounds;
    private final int warmUps;
    private final int seconds;
    private final List<Integer> entityCounts;
    private final List<BuildVariant> musterSubjects;
    private final List<SubjectProcess> subjects = new ArrayList<>();

    private PostgresqlStoreBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("6", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
        this.seconds = options.intValue("seconds", new Defaults("5", "1"), 1000);
        // The larger load runs first, because it warms up the JVMs much sooner.
        this.entityCounts = options.intValues("entities", Defaults.always("1000,1"), 1_000_000);
        this.musterSubjects = BuildVariant.fromOptions(options, Defaults.always("journal,entity"), MUSTER_SUBJECTS);
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        PostgresqlStoreBenchmark benchmark = new PostgresqlStoreBenchmark(options, sheet);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(List.of("muster", BASELINE));
        try (BenchPostgresqlServer server = BenchPostgresqlServer.start()) {
            sheet.addNote(server.describe());
            sheet.addNote("%d-byte events; %s is one unfenced INSERT per commit through HikariCP with %d connections"
                    .formatted(WriteSubject.PAYLOAD_BYTES, BASELINE, InsertSubject.CONNECTIONS));
            benchmark.measure(server);
        }
    }

    private void measure(BenchPostgresqlServer server) throws IOException, InterruptedException {
        try {
            for (BuildVariant variant : musterSubjects) {
                startSubject(variant, server);
            }
            startSubject(BuildVariant.ofThisCheckout(BASELINE), server);
            for (int entities : entityCounts) {
                measureWrites(server, entities);
            }
            subjects.forEach(SubjectProcess::requireEventsStored);
        } finally {
            subjects.forEach(subject -> subject.child.close());
        }
    }

    private void startSubject(BuildVariant variant, BenchPostgresqlServer server)
            throws IOException, InterruptedException {
        String url = server.createDatabase();
        BenchProcess child = variant.start(
                WriterNode.class, BenchCluster.JVM_FLAGS, NamedValues.empty().with("subject", variant.subject()));
        subjects.add(new SubjectProcess(variant.label(), url, child));
        child.awaitReady();
        child.ask("connect", BenchStore.postgresql(url), COMMAND_TIMEOUT);
    }

    /** Each Muster subject gets its own rows beside the same baseline values, so that each has a ratio to them. */
    private void measureWrites(BenchPostgresqlServer server, int entities) throws IOException, InterruptedException {
        String load = entities == 1 ? "lone write" : entities + " entities";
        for (int round = -warmUps; round < rounds; round++) {
            sheet.reportProgress(load + ", round " + round);
            Map<String, NamedValues> results = new LinkedHashMap<>();
            for (SubjectProcess subject : RoundOrder.forRound(subjects, round + warmUps)) {
                results.put(subject.name, runRound(server, subject, entities));
            }
            if (round >= 0) {
                for (BuildVariant variant : musterSubjects) {
                    String cell = load + ", " + variant.subject();
                    boolean isThisCheckout = variant.label().equals(variant.subject());
                    addFigures(
                            cell,
                            isThisCheckout ? "muster" : variant.label(),
                            Objects.requireNonNull(results.get(variant.label())));
                    if (isThisCheckout) {
                        addFigures(cell, BASELINE, Objects.requireNonNull(results.get(BASELINE)));
                    }
                }
            }
        }
    }

    private NamedValues runRound(BenchPostgresqlServer server, SubjectProcess subject, int entities)
            throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty().with("entities", entities).with("seconds", seconds);
        double cpuBefore = server.cpuSeconds();
        NamedValues result = subject.child.ask("write", request, COMMAND_TIMEOUT.plusSeconds(seconds));
        Thread.sleep(SETTLE_TIME.toMillis());
        int events = result.getInt("events");
        subject.acknowledgedEvents += events;
        return result.with("server-cpu", (server.cpuSeconds() - cpuBefore) * 1e6 / events);
    }

    private void addFigures(String cell, String column, NamedValues result) {
        sheet.add(cell, "events/s", column, result.getDouble("rate"));
        sheet.add(cell, "p50 ms", column, result.getDouble("p50"));
        sheet.add(cell, "p99 ms", column, result.getDouble("p99"));
        sheet.add(cell, "client CPU us", column, result.getDouble("cpu"));
        sheet.add(cell, "server CPU us", column, result.getDouble("server-cpu"));
    }

    /** A subject's child JVM and database. */
    private static final class SubjectProcess {
        private final String name;
        private final String url;
        private final BenchProcess child;
        private long acknowledgedEvents;

        SubjectProcess(String name, String url, BenchProcess child) {
            this.name = name;
            this.url = url;
            this.child = child;
        }

        /** A node may store events of its own, so the table can hold more rows than were acknowledged. */
        void requireEventsStored() {
            String table = name.equals(BASELINE) ? "public.event" : "muster.event";
            long stored = Long.parseLong(BenchPostgresqlServer.queryValue(url, "SELECT count(*) FROM " + table));
            if (stored < acknowledgedEvents) {
                throw new IllegalStateException(
                        "[" + name + "] stored only " + stored + " of " + acknowledgedEvents + " acknowledged events");
            }
        }
    }
}
