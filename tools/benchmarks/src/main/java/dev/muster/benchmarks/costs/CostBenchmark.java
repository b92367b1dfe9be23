package dev.muster.benchmarks.costs;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code costs} case. Measures the bytes that one operation allocates and its CPU time, over all Java threads of a
 * node on SQLite. The bytes repeat within a few percent, so they show changes that are too small for a timed benchmark.
 */
public final class CostBenchmark {
    static final int MAX_IN_FLIGHT = 64;

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);

    private record Subject(String label, BenchProcess child) {}

    private CostBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<BuildVariant> variants = BuildVariant.fromOptions(options, Defaults.always("muster"), List.of("muster"));
        List<String> modes =
                options.choices("modes", Defaults.always(String.join(",", Workload.labels())), Workload.labels());
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("8", "1"), 1000);
        BenchCluster.describeMachine(sheet, List.of());
        List<Subject> subjects = new ArrayList<>();
        try (WorkDirectory directory = WorkDirectory.createTemporary("muster-bench")) {
            try {
                for (BuildVariant variant : variants) {
                    BenchProcess child = variant.start(CostNode.class, List.of(), NamedValues.empty());
                    subjects.add(new Subject(variant.label(), child));
                    connect(
                            child,
                            BenchStore.sqlite(
                                    Files.createDirectory(directory.path().resolve(variant.label()))));
                }
                for (String mode : modes) {
                    measure(sheet, subjects, Workload.parse(mode), warmUps, rounds);
                }
            } finally {
                subjects.forEach(subject -> subject.child().close());
            }
        }
    }

    /** Waits for a child, and starts its node. */
    static void connect(BenchProcess child, NamedValues store) throws IOException, InterruptedException {
        child.awaitReady();
        child.ask("connect", store, COMMAND_TIMEOUT);
    }

    /** Returns {@code bytes}, {@code cpu} in microseconds and, on PostgreSQL, {@code round-trips} per operation. */
    static NamedValues runRound(BenchProcess child, Workload workload, int operations, int maxInFlight)
            throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty()
                .with("workload", workload.label())
                .with("operations", operations)
                .with("in-flight", maxInFlight);
        return child.ask("run", request, COMMAND_TIMEOUT);
    }

    private static void measure(ResultSheet sheet, List<Subject> subjects, Workload workload, int warmUps, int rounds)
            throws IOException, InterruptedException {
        sheet.reportProgress(workload.label());
        for (int round = -warmUps; round < rounds; round++) {
            for (Subject subject : RoundOrder.forRound(subjects, round + warmUps)) {
                NamedValues result = runRound(subject.child(), workload, workload.operationsPerRound(), MAX_IN_FLIGHT);
                if (round >= 0) {
                    sheet.add(workload.label(), "bytes", subject.label(), result.getDouble("bytes"));
                    sheet.add(workload.label(), "CPU us", subject.label(), result.getDouble("cpu"));
                }
            }
        }
    }
}
