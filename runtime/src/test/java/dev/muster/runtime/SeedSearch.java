package dev.muster.runtime;

import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.kit.SeedRun;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Runs a generator over a range of seeds, and reports failures and coverage. The system properties {@code
 * generator.first-seed} and {@code generator.seeds} override the range.
 */
final class SeedSearch {
    /** The number of seeds from which every fault and every rare path must occur. */
    private static final int SEEDS_FOR_FULL_COVERAGE = 10_000;

    private final LongFunction<GeneratedScenario> generator;
    private final List<Enum<?>[]> expectedCoverage;
    private final List<InjectedFault> inapplicableFaults;

    /** Creates a search that must meet every fault, except those that strike only features which the generator lacks. */
    SeedSearch(
            LongFunction<GeneratedScenario> generator,
            List<Enum<?>[]> expectedCoverage,
            InjectedFault... inapplicableFaults) {
        this.generator = generator;
        this.expectedCoverage = expectedCoverage;
        this.inapplicableFaults = List.of(inapplicableFaults);
    }

    /**
     * Searches a range of seeds, and exits with 1 if it finds a problem.
     *
     * @param arguments the first seed, the number of seeds and, optionally, the number of failing seeds to list. By
     *     default, the search stops at the first failure and prints its shortened trace
     */
    void searchAndExit(String[] arguments) {
        List<String> problems = search(
                Long.parseLong(arguments[0]),
                Integer.parseInt(arguments[1]),
                arguments.length > 2 ? Integer.parseInt(arguments[2]) : 0);
        problems.forEach(System.out::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    /** Searches the range that the system properties select, which by default starts at seed 1. */
    List<String> searchConfiguredRange(int defaultSeeds) {
        return search(Long.getLong("generator.first-seed", 1), Integer.getInteger("generator.seeds", defaultSeeds), 0);
    }

    /** Runs the seeds, prints the coverage, and returns the problems. */
    private List<String> search(long firstSeed, int seeds, int failuresToList) {
        Map<Enum<?>, Long> coverage = new LinkedHashMap<>();
        Stream.concat(expectedCoverage.stream(), Stream.<Enum<?>[]>of(InjectedFault.values()))
                .flatMap(Arrays::stream)
                .forEach(item -> coverage.put(item, 0L));
        inapplicableFaults.forEach(coverage::remove);
        List<String> problems = new ArrayList<>();
        long startNanos = System.nanoTime();
        int count = 0;
        for (; count < seeds && problems.size() < Math.max(1, failuresToList); count++) {
            long seed = firstSeed + count;
            try {
                run(seed).forEach(item -> coverage.merge(item, 1L, Long::sum));
            } catch (AssertionError | RuntimeException failure) {
                System.err.println("Seed " + seed + " has failed; the report follows at the end of the search");
                problems.add(failuresToList > 0 ? "Seed " + seed + " failed: " + failure : explain(seed, failure));
            }
        }
        printReport(coverage, count, System.nanoTime() - startNanos);
        if (count >= SEEDS_FOR_FULL_COVERAGE) {
            coverage.entrySet().stream()
                    .filter(entry -> entry.getValue() == 0)
                    .forEach(entry -> problems.add(entry.getKey() + " never occurred"));
        }
        return problems;
    }

    /** Runs one seed, and returns the features, faults and rare paths that occurred in it. */
    private List<Enum<?>> run(long seed) {
        GeneratedScenario generated = generator.apply(seed);
        try (ApplicationKit app = ApplicationKit.of(generated.node(), seed)) {
            SeedRun run = app.run();
            generated.run(app, run.cluster());
            List<Enum<?>> occurred = new ArrayList<>(generated.coverage());
            run.cluster().faults().injected().stream()
                    .map(FaultInjector.Strike::kind)
                    .distinct()
                    .forEach(occurred::add);
            return occurred;
        }
    }

    /** Runs a failing seed again to shorten its trace. */
    private String explain(long seed, Throwable failure) {
        try {
            ApplicationKit.explore(
                    seed,
                    1,
                    () -> generator.apply(seed),
                    GeneratedScenario::node,
                    (generated, app) -> generated.run(app, app.run().cluster()));
            return "Seed " + seed + " failed only on its first run: " + failure;
        } catch (AssertionError report) {
            return report.getMessage();
        }
    }

    private static void printReport(Map<Enum<?>, Long> coverage, int seeds, long elapsedNanos) {
        System.out.printf(
                Locale.ROOT,
                "Ran %d seeds at %.1f ms each. Passing seeds in which each item occurred:%n",
                seeds,
                elapsedNanos / 1e6 / seeds);
        coverage.forEach((item, count) -> System.out.printf(
                Locale.ROOT, "  %-14s %-32s %7d%n", item.getDeclaringClass().getSimpleName(), item, count));
    }
}
