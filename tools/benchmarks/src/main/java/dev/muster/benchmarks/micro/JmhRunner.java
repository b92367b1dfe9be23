package dev.muster.benchmarks.micro;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * Runs the JMH benchmarks of this package, each in its own forked JVMs. A benchmark method's name consists of the
 * subject and the operation, such as {@code musterFindsShard}, and determines the column and the row label in the
 * results table.
 */
public final class JmhRunner {
    /**
     * The values of {@code --modes}. Each selects the class of this package that has that name followed by
     * {@code Benchmark}.
     */
    private static final List<String> SUITES = List.of("routes", "packets", "sets", "entities");

    private static final TimeValue ITERATION_TIME = TimeValue.milliseconds(100);

    private JmhRunner() {}

    /** Runs the suites selected by {@code --modes}. */
    public static void run(BenchOptions options, ResultSheet sheet) {
        runSuites(
                options.choices("modes", new Defaults(String.join(",", SUITES), "routes,sets"), SUITES),
                options,
                sheet);
    }

    /** Runs only the suite that merges a delta into a set, which is also scenario B4 of the {@code crdt} case. */
    public static void runSetMergeBenchmark(BenchOptions options, ResultSheet sheet) {
        runSuites(List.of("sets"), options, sheet);
    }

    /** Runs every suite once per fork, so that a drift in machine speed affects all of them equally. */
    private static void runSuites(List<String> suites, BenchOptions options, ResultSheet sheet) {
        List<Integer> elements = options.intValues("elements", new Defaults("1000,100000", "1000"), 10_000_000);
        int forks = options.intValue("forks", new Defaults("3", "1"), 1000);
        int rounds = options.intValue("rounds", new Defaults("20", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("20", "1"), 1000);
        sheet.setColumnOrder(List.of("muster", "pekko"));
        BenchCluster.describeMachine(sheet);
        for (int fork = 1; fork <= forks; fork++) {
            for (String suite : suites) {
                sheet.reportProgress(suite + ", fork " + fork);
                for (RunResult result : runJmh(suite, elements, warmUps, rounds)) {
                    recordResult(result, sheet);
                }
            }
        }
    }

    private static Iterable<RunResult> runJmh(String suite, List<Integer> elements, int warmUps, int rounds) {
        try {
            return new Runner(new OptionsBuilder()
                            .include("(?i)\\.micro\\." + suite + "Benchmark\\.")
                            .param(
                                    "elements",
                                    elements.stream().map(String::valueOf).toArray(String[]::new))
                            .mode(Mode.AverageTime)
                            .timeUnit(TimeUnit.NANOSECONDS)
                            .forks(1)
                            .jvmArgsPrepend(BenchCluster.JVM_FLAGS.toArray(String[]::new))
                            .jvmArgsAppend("-Dlogback.configurationFile=quiet.xml")
                            .warmupIterations(warmUps)
                            .warmupTime(ITERATION_TIME)
                            .measurementIterations(rounds)
                            .measurementTime(ITERATION_TIME)
                            .shouldFailOnError(true)
                            .verbosity(VerboseMode.SILENT)
                            .build())
                    .run();
        } catch (RunnerException failed) {
            throw new IllegalStateException(suite + ": " + failed.getMessage(), failed);
        }
    }

    private static void recordResult(RunResult result, ResultSheet sheet) {
        BenchmarkParams benchmark = result.getParams();
        String[] nameParts = benchmark.getBenchmark().replaceFirst(".*\\.", "").split("(?=\\p{Upper})", 2);
        String cell = nameParts[1].replaceAll("(?<=.)(?=\\p{Upper})", " ").toLowerCase(Locale.ROOT)
                + benchmark.getParamsKeys().stream()
                        .map(name -> " (" + benchmark.getParam(name) + " " + name + ")")
                        .collect(Collectors.joining());
        for (BenchmarkResult fork : result.getBenchmarkResults()) {
            for (IterationResult round : fork.getIterationResults()) {
                sheet.add(cell, "ns/op", nameParts[0], round.getPrimaryResult().getScore());
            }
        }
    }
}
