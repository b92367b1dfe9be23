package dev.muster.simulation.membership;

import dev.muster.faults.FaultPlan;
import dev.muster.simulation.formation.FormationRaceResult;
import dev.muster.simulation.formation.FormationSimulation;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Runs simulations in which nodes start concurrently and try to form a cluster, a thousand by default. Each must end
 * with exactly one cluster, and two clusters must never exist at the same time.
 */
final class FormationExperiment {
    static final int DEFAULT_SEEDS = 1_000;

    private FormationExperiment() {}

    static ExperimentReport run(SimOptions options) {
        return run(options, Optional.empty());
    }

    /**
     * Runs the cluster formation simulations with the given fault plan. Without a plan, each gets random faults for the
     * duration given in the options.
     */
    static ExperimentReport run(SimOptions options, Optional<FaultPlan> plan) {
        long chaosNanos = options.faultPeriodMinutes() == 0
                ? FormationSimulation.defaultMinChaosNanos()
                : options.faultPeriodMinutes() * 60L * SwimCluster.SECOND;
        List<FormationRaceResult> results = LongStream.range(0, options.seedsOr(DEFAULT_SEEDS))
                .map(offset -> options.firstSeed() + offset)
                .parallel()
                .mapToObj(seed -> plan.map(faults -> FormationSimulation.run(seed, options.nodeCount(), faults))
                        .orElseGet(() -> FormationSimulation.run(seed, options.nodeCount(), chaosNanos)))
                .toList();
        Percentiles settled = new Percentiles();
        results.forEach(result -> settled.add(result.settledNanos()));
        ExperimentReport report = new ExperimentReport();
        report.print("formation.races", results.size());
        report.print(
                "formation.attempts",
                results.stream().mapToInt(FormationRaceResult::voteRequests).sum());
        report.print(
                "formation.dissolved",
                results.stream().mapToInt(FormationRaceResult::dissolutions).sum());
        report.print("formation.settled-seconds.median", settled.percentileSeconds(50));
        report.print("formation.settled-seconds.p99", settled.percentileSeconds(99));
        for (FormationRaceResult result : results) {
            if (result.violation() != null) {
                report.recordFailureUnless(
                        false,
                        "seed " + result.seed() + ": " + result.violation()
                                + "; replay with: ./muster sim formation --seeds 1 --seed " + result.seed()
                                + options.replayArguments());
            }
        }
        return report;
    }
}
