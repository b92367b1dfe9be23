package dev.muster.benchmarks.micro;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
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
public final class Micro {
    /** The classes of this package that hold benchmarks. */
    private static final List<String> PARTS = List.of("routes", "packets", "sets", "entities");

    private static final TimeValue ROUND = TimeValue.milliseconds(100);

    private Micro() {}

    /** Measures what is chosen. */
    public static void run(Options options, Sheet sheet) {
        run(options.words("modes", new Defaults(String.join(",", PARTS), "routes,sets"), PARTS), options, sheet);
    }

    /** Measures how a delta is joined into sets. */
    public static void joinSets(Options options, Sheet sheet) {
        run(List.of("sets"), options, sheet);
    }

    /** All parts once for each fork, so that a machine that becomes slower or faster does so for everybody. */
    private static void run(List<String> parts, Options options, Sheet sheet) {
        List<Integer> elements = options.numbers("elements", new Defaults("1000,100000", "1000"), 10_000_000);
        int forks = options.number("forks", new Defaults("3", "1"), 1000);
        int rounds = options.number("rounds", new Defaults("20", "1"), 1000);
        int warmUps = options.number("warm-ups", new Defaults("20", "1"), 1000);
        sheet.columns(List.of("muster", "pekko"));
        Crew.describeMachine(sheet);
        for (int fork = 1; fork <= forks; fork++) {
            for (String part : parts) {
                sheet.progress(part + ", fork " + fork);
                for (RunResult result : measured(part, elements, warmUps, rounds)) {
                    add(result, sheet);
                }
            }
        }
    }

    private static Iterable<RunResult> measured(String part, List<Integer> elements, int warmUps, int rounds) {
        try {
            return new Runner(new OptionsBuilder()
                            .include("(?i)\\.micro\\." + part + "\\.")
                            .param(
                                    "elements",
                                    elements.stream().map(String::valueOf).toArray(String[]::new))
                            .mode(Mode.AverageTime)
                            .timeUnit(TimeUnit.NANOSECONDS)
                            .forks(1)
                            .jvmArgsPrepend(Crew.FLAGS.toArray(String[]::new))
                            .jvmArgsAppend("-Dlogback.configurationFile=quiet.xml")
                            .warmupIterations(warmUps)
                            .warmupTime(ROUND)
                            .measurementIterations(rounds)
                            .measurementTime(ROUND)
                            .shouldFailOnError(true)
                            .verbosity(VerboseMode.SILENT)
                            .build())
                    .run();
        } catch (RunnerException failed) {
            throw new IllegalStateException(part + ": " + failed.getMessage(), failed);
        }
    }

    private static void add(RunResult result, Sheet sheet) {
        BenchmarkParams benchmark = result.getParams();
        String[] words = benchmark.getBenchmark().replaceFirst(".*\\.", "").split("(?=\\p{Upper})", 2);
        String cell = words[1].replaceAll("(?<=.)(?=\\p{Upper})", " ").toLowerCase(Locale.ROOT)
                + benchmark.getParamsKeys().stream()
                        .map(name -> " (" + benchmark.getParam(name) + " " + name + ")")
                        .collect(Collectors.joining());
        for (BenchmarkResult fork : result.getBenchmarkResults()) {
            for (IterationResult round : fork.getIterationResults()) {
                sheet.add(cell, "ns/op", words[0], round.getPrimaryResult().getScore());
            }
        }
    }
}
