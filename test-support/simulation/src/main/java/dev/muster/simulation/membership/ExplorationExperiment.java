package dev.muster.simulation.membership;

import dev.muster.simulation.Explorer;
import dev.muster.simulation.exploration.Exploration;

/**
 * Runs the model checker on all predefined scenarios, and checks that two nodes can never serve the same shard at the
 * same time. It takes a minute or two.
 */
final class ExplorationExperiment {
    private static final int MAX_STATES = 2_000_000;

    private ExplorationExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        Exploration.SCENARIOS.forEach((name, scenario) -> {
            Explorer.Result<?> result = Exploration.explore(scenario, MAX_STATES);
            String violation = result.states() >= MAX_STATES
                    ? "the state limit was reached before the exploration finished"
                    : result.violation();
            report.print("explore." + name + ".states", result.states());
            if (!violation.isEmpty()) {
                report.recordFailureUnless(false, name + ": " + violation + " after " + result.schedule());
            }
        });
        return report;
    }
}
