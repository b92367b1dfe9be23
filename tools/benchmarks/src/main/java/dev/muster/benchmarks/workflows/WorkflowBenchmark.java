package dev.muster.benchmarks.workflows;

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
import java.util.List;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code workflows} case. Runs workflows whose steps call a service that returns at once, so that only the engine's
 * cost is measured. Muster and DBOS each have their own JVM and their own database on one PostgreSQL server. Temporal
 * takes part if its development server is installed.
 */
public final class WorkflowBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "dbos", "temporal");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    /** The load of the warm-up and of the {@code growth} mode. */
    private static final Load STANDARD_LOAD = new Load(3, 32);

    private static final int FIRST_MINUTE_SECONDS = 60;
    private static final int GROWTH_BATCHES = 10;

    private final ResultSheet sheet;
    private final List<BuildVariant> variants;
    private final List<String> subjectNames;
    private final List<String> modes;
    private final List<Load> loads = new ArrayList<>();
    private final int rounds;
    private final int warmUps;
    private final int seconds;
    private final int batchSize;
    private final List<Subject> subjects = new ArrayList<>();

    private record Load(int steps, int callers) {
        NamedValues toRequest() {
            return NamedValues.empty().with("steps", steps).with("callers", callers);
        }

        String label() {
            return steps + (steps == 1 ? " step, " : " steps, ") + callers + (callers == 1 ? " caller" : " callers");
        }
    }

    private record Subject(String name, BenchProcess child, DoubleSupplier serverCpuSeconds) {
        NamedValues runFor(Load load, int seconds) throws IOException, InterruptedException {
            return runRound("run-for", load.toRequest().with("seconds", seconds));
        }

        NamedValues runRound(String command, NamedValues request) throws IOException, InterruptedException {
            double cpuBefore = serverCpuSeconds.getAsDouble();
            NamedValues result = child.ask(command, request, COMMAND_TIMEOUT);
            double cpuSeconds = serverCpuSeconds.getAsDouble() - cpuBefore;
            return result.with("server-cpu", cpuSeconds * 1e6 / result.getInt("workflows"));
        }
    }

    private WorkflowBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        String installed = TemporalDevServer.isInstalled() ? "muster,dbos,temporal" : "muster,dbos";
        this.variants = BuildVariant.fromOptions(options, Defaults.always(installed), SUBJECTS);
        this.subjectNames = variants.stream().map(BuildVariant::label).toList();
        if (subjectNames.contains("temporal") && !TemporalDevServer.isInstalled()) {
            throw new IllegalArgumentException("the subject temporal needs the temporal executable on the PATH");
        }
        this.modes = options.choices("modes", Defaults.always("growth,rounds"), List.of("rounds", "growth"));
        for (String steps : options.choices("steps", new Defaults("1,3,10", "3"), List.of("1", "3", "10"))) {
            for (int callers : options.intValues("senders", new Defaults("256,32,1", "32,1"), 1000)) {
                loads.add(new Load(Integer.parseInt(steps), callers));
            }
        }
        this.rounds = options.intValue("rounds", new Defaults("4", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("10", "1"), 1000);
        this.seconds = options.intValue("seconds", new Defaults("3", "1"), 300);
        this.batchSize = options.intValue("entities", new Defaults("20000", "100"), 1_000_000);
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        WorkflowBenchmark benchmark = new WorkflowBenchmark(options, sheet);
        BenchCluster.describeMachine(sheet, List.of());
        sheet.setColumnOrder(SUBJECTS);
        try (BenchPostgresqlServer postgresql = BenchPostgresqlServer.start();
                TemporalDevServer temporal =
                        benchmark.subjectNames.contains("temporal") ? new TemporalDevServer() : null) {
            sheet.addNote(postgresql.describe());
            sheet.addNote("DBOS runs each workflow on its caller's thread, with a pool of %d connections"
                    .formatted(DbosWorkflows.CONNECTIONS));
            if (temporal != null) {
                sheet.addNote(TemporalDevServer.version() + " is the development server on SQLite, not on PostgreSQL");
            }
            benchmark.measure(postgresql, temporal);
        }
    }

    private void measure(BenchPostgresqlServer postgresql, @Nullable TemporalDevServer temporal)
            throws IOException, InterruptedException {
        try {
            for (BuildVariant variant : variants) {
                if (variant.subject().equals("temporal") && temporal != null) {
                    startSubject(
                            variant, NamedValues.empty().with("address", temporal.address()), temporal::cpuSeconds);
                } else {
                    startSubject(variant, BenchStore.postgresql(postgresql.createDatabase()), postgresql::cpuSeconds);
                }
            }
            warmUp();
            for (Subject subject : subjects) {
                if (modes.contains("growth") && subject.name().equals("muster")) {
                    measureGrowth(subject);
                }
            }
            if (modes.contains("rounds")) {
                for (Load load : loads) {
                    measureRounds(load);
                }
            }
        } finally {
            subjects.forEach(subject -> subject.child().close());
        }
    }

    private void startSubject(BuildVariant variant, NamedValues server, DoubleSupplier serverCpuSeconds)
            throws IOException, InterruptedException {
        BenchProcess child =
                variant.start(WorkflowNode.class, List.of(), NamedValues.empty().with("subject", variant.subject()));
        subjects.add(new Subject(variant.label(), child, serverCpuSeconds));
        child.awaitReady();
        child.ask("connect", server, COMMAND_TIMEOUT);
    }

    /**
     * The subjects take turns after their first minute. One that rested while the others warmed up would passivate all
     * its workflows during the measured rounds.
     */
    private void warmUp() throws IOException, InterruptedException {
        int firstRounds = FIRST_MINUTE_SECONDS / seconds + rounds;
        int round = 0;
        if (warmUps > firstRounds) {
            for (Subject subject : subjects) {
                measureAfterFirstMinute(subject);
            }
            round = firstRounds;
        }
        for (; round < warmUps; round++) {
            sheet.reportProgress("warm-up " + round);
            for (Subject subject : subjects) {
                subject.runFor(STANDARD_LOAD, seconds);
            }
        }
        // Each other length is another entity type, whose shards have to start.
        for (int steps : loads.stream().map(Load::steps).distinct().toList()) {
            if (steps != STANDARD_LOAD.steps()) {
                for (Subject subject : subjects) {
                    subject.runFor(new Load(steps, STANDARD_LOAD.callers()), seconds);
                }
            }
        }
    }

    private void measureAfterFirstMinute(Subject subject) throws IOException, InterruptedException {
        sheet.reportProgress("first minute of " + subject.name());
        subject.runFor(STANDARD_LOAD, FIRST_MINUTE_SECONDS);
        for (int round = 0; round < rounds; round++) {
            double rate = subject.runFor(STANDARD_LOAD, seconds).getDouble("rate");
            sheet.add(STANDARD_LOAD.label() + ", after a minute", "workflows/s", subject.name(), rate);
        }
    }

    private void measureRounds(Load load) throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            sheet.reportProgress(load.label() + ", round " + round);
            for (Subject subject : RoundOrder.forRound(subjects, round)) {
                addFigures(load.label(), subject, subject.runFor(load, seconds));
            }
        }
    }

    /** Runs batches of workflows without a break, and reports the first, the last and all of them. */
    private void measureGrowth(Subject subject) throws IOException, InterruptedException {
        for (int batch = 1; batch <= GROWTH_BATCHES; batch++) {
            sheet.reportProgress("growth, batch " + batch);
            NamedValues result =
                    subject.runRound("run-count", STANDARD_LOAD.toRequest().with("workflows", batchSize));
            String total = " of " + GROWTH_BATCHES * batchSize;
            if (batch == 1 || batch == GROWTH_BATCHES) {
                addFigures((batch == 1 ? "first " : "last ") + batchSize + total, subject, result);
            }
            addFigures("each " + batchSize + total, subject, result);
        }
    }

    private void addFigures(String cell, Subject subject, NamedValues result) {
        sheet.add(cell, "workflows/s", subject.name(), result.getDouble("rate"));
        sheet.add(cell, "p50 ms", subject.name(), result.getDouble("p50"));
        sheet.add(cell, "p99 ms", subject.name(), result.getDouble("p99"));
        sheet.add(cell, "client CPU us", subject.name(), result.getDouble("cpu"));
        sheet.add(cell, "server CPU us", subject.name(), result.getDouble("server-cpu"));
    }
}
