package dev.muster.simulation.membership;

import dev.muster.simulation.downing.StabilityRun;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/** Runs {@link StabilityRun} for many seeds, and reports how long the clusters take to serve again. */
final class StabilityExperiment {
    private static final int SEEDS = 100;

    private StabilityExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        int seeds = options.seedsOr(SEEDS);
        List<StabilityRun.Result> results = LongStream.range(options.firstSeed(), options.firstSeed() + seeds)
                .parallel()
                .mapToObj(seed -> StabilityRun.run(seed, Set.of(), Set.of()))
                .toList();
        for (int index = 0; index < seeds; index++) {
            long seed = options.firstSeed() + index;
            results.get(index)
                    .violation()
                    .ifPresent(violation -> report.recordFailureUnless(
                            false,
                            violation + "\nreplay with: ./muster sim downing --experiment stability --seeds 1 --seed "
                                    + seed));
        }
        double[] seconds = results.stream()
                .mapToDouble(result -> result.recovery().toMillis() / 1e3)
                .sorted()
                .toArray();
        report.print("stability.runs", seeds);
        report.print("stability.runs-broken", report.failures().size());
        report.print("stability.recovery-seconds.median", seconds[seeds / 2]);
        report.print("stability.recovery-seconds.p99", seconds[(int) (seeds * 0.99)]);
        report.print("stability.recovery-seconds.max", seconds[seeds - 1]);
        return report;
    }
}
