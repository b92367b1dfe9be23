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
 * Runs the benchmarks of this package by JMH, each in JVMs of its own. The name of a benchmark's method says whose it is and what it
 * does: {@code musterFindsShard}.
 */
public final class JmhRunner {
    /** The classes of this package that hold benchmarks. */
    private static final List<String> SUITES = List.of("routes", "packets", "sets", "entities");

    private static final TimeValue ITERATION_TIME = TimeValue.milliseconds(100);

    private JmhRunner() {}

    /** Measures what is chosen. */
    public static void run(BenchOptions options, ResultSheet sheet) {
        runSuites(
                options.choices("modes", new Defaults(String.join(",", SUITES), "routes,sets"), SUITES),
                options,
                sheet);
    }

    /** Measures how a delta is joined into sets. */
    public static void runSetMergeBenchmark(BenchOptions options, ResultSheet sheet) {
        runSuites(List.of("sets"), options, sheet);
    }

    /** All parts once for each fork, so that a machine that becomes slower or faster does so for everybody. */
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
