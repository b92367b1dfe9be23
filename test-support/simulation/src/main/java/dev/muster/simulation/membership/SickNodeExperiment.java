package dev.muster.simulation.membership;

import dev.muster.simulation.downing.DowningSimulation;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Runs twenty nodes, one of which stalls repeatedly and loses 30% of its messages for two minutes before it recovers or
 * leaves. No other node may be removed, and the cluster must recover with or without the sick node.
 */
final class SickNodeExperiment {
    private static final int SEEDS = 100;
    private static final int NODES = 20;
    private static final Duration SICK_DURATION = Duration.ofMinutes(2);

    private SickNodeExperiment() {}

    static ExperimentReport run(SimOptions options) {
        List<DowningSimulation.SickNodeResult> runs = LongStream.range(0, options.seedsOr(SEEDS))
                .parallel()
                .mapToObj(
                        offset -> DowningSimulation.runWithSickNode(options.firstSeed() + offset, NODES, SICK_DURATION))
                .toList();
        ExperimentReport report = new ExperimentReport();
        int healthyRemoved = 0;
        int removed = 0;
        for (DowningSimulation.SickNodeResult run : runs) {
            healthyRemoved += run.healthyRemoved();
            removed += run.isSickNodeRemoved() ? 1 : 0;
            run.violation()
                    .ifPresent(violation -> report.recordFailureUnless(false, "seed " + run.seed() + ": " + violation));
        }
        return report.print("sick.runs", runs.size())
                .print("sick.removed", removed)
                .print("sick.recovered", runs.size() - removed)
                .printAndRequireAtMost("sick.healthy-removed", healthyRemoved, 0);
    }
}
