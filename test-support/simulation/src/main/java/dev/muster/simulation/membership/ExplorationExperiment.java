package dev.muster.simulation.membership;

import dev.muster.simulation.Explorer;
import dev.muster.simulation.exploration.Exploration;

/** Every order of some disturbances of small clusters, in none of which two nodes may act for the same. Takes a minute or two. */
final class ExplorationExperiment {
    private static final int MOST_STATES = 2_000_000;

    private ExplorationExperiment() {}

    static Figures run(SimOptions options) {
        Figures figures = new Figures();
        Exploration.SCENARIOS.forEach((name, scenario) -> {
            Explorer.Result<?> result = Exploration.explore(scenario, MOST_STATES);
            String wrong = result.states() >= MOST_STATES ? "there are more states" : result.wrong();
            figures.add("explore." + name + ".states", result.states());
            if (!wrong.isEmpty()) {
                figures.require(false, name + ": " + wrong + " after " + result.schedule());
            }
        });
        return figures;
    }
}
