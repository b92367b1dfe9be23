package dev.muster.simulation.membership;

import dev.muster.simulation.downing.ClusterLifecycleRun;
import java.util.stream.LongStream;

/**
 * Simulates clusters from the start of their first node, with and without a shared database that records the active
 * cluster. There must be exactly one cluster in the end, and two clusters that share a database must never serve shards
 * at the same time.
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
                    .mapToObj(seed -> ClusterLifecycleRun.runAndFindViolation(seed, storeMode)
                            .map(violation -> "seed " + seed + " with store " + storeMode + ": " + violation))
                    .forEachOrdered(
                            violation -> violation.ifPresent(message -> report.recordFailureUnless(false, message)));
            report.print(
                    "cluster.runs."
                            + (storeMode == ClusterLifecycleRun.StoreMode.SHARED ? "with-store" : "without-store"),
                    seeds);
        }
        report.print("cluster.runs-broken", report.failures().size());
        return report;
    }
}
