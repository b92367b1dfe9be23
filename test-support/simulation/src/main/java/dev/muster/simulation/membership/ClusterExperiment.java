package dev.muster.simulation.membership;

import dev.muster.simulation.downing.ClusterLifecycleRun;
import java.util.stream.LongStream;

/**
 * Runs clusters from their first start, with and without a store. There must be exactly one cluster in the end, and two
 * clusters that share a store must never act at the same time.
 */
final class ClusterExperiment {
    private static final int SEEDS = 100;

    private ClusterExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        for (ClusterLifecycleRun.StoreMode storeMode : ClusterLifecycleRun.StoreMode.values()) {
            int seeds = options.seedsOr(SEEDS);
            LongStream.range(options.firstSeed(), options.firstSeed() + seeds)
                    .parallel()
                    .mapToObj(seed -> ClusterLifecycleRun.run(seed, storeMode)
                            .map(violation -> "seed " + seed + " with store " + storeMode + ": " + violation))
                    .forEachOrdered(violation -> violation.ifPresent(message -> report.require(false, message)));
            report.print(
                    "cluster.runs."
                            + (storeMode == ClusterLifecycleRun.StoreMode.SHARED ? "with-store" : "without-store"),
                    seeds);
        }
        report.print("cluster.runs-broken", report.failures().size());
        return report;
    }
}
