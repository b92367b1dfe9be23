package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.NamedValues;

/**
 * The state of some nodes at the end of a step.
 *
 * @param running the number of nodes that are running
 * @param lostLeases the number of nodes that had no lease at some time during the step
 * @param exits the number of nodes that have ever stopped without being asked to
 */
record ClusterHealth(int running, int lostLeases, int exits) {
    static ClusterHealth fromValues(NamedValues values) {
        return new ClusterHealth(values.getInt("running"), values.getInt("lostLeases"), values.getInt("exits"));
    }

    NamedValues toValues() {
        return NamedValues.empty()
                .with("running", running)
                .with("lostLeases", lostLeases)
                .with("exits", exits);
    }

    ClusterHealth plus(ClusterHealth other) {
        return new ClusterHealth(running + other.running, lostLeases + other.lostLeases, exits + other.exits);
    }

    boolean isHealthy() {
        return lostLeases == 0 && exits == 0;
    }
}
