package dev.muster.simulation.downing;

import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.CoverageCounters;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Runs randomized simulations of downing, leases and shard ownership. This is the entry point for the command line and
 * for tests.
 */
public final class DowningSimulation {
    /** The names of the rare events that a run counts. */
    public static final List<String> COVERAGE_EVENTS = List.of(DowningWorld.COVERAGE_EVENTS);

    private static final int FAULT_SECONDS = 20;

    private DowningSimulation() {}

    /**
     * The result of one run.
     *
     * @param seed the seed that replays the run
     * @param coverage the counts of rare events
     * @param violation the violation followed by the fault plan, or empty if the run passed
     */
    public record RunResult(long seed, CoverageCounters coverage, Optional<String> violation) {}

    /** Runs a cluster of two to nine nodes through the random faults of {@code seed}, and checks that it recovers. */
    public static RunResult run(long seed) {
        return run(seed, EnumSet.noneOf(DowningRule.class));
    }

    /** Runs one seed with the given downing rules disabled. */
    static RunResult run(long seed, Set<DowningRule> disabledRules) {
        RandomDowningRun.Result result = RandomDowningRun.run(seed, 0, FAULT_SECONDS, Optional.empty(), disabledRules);
        return new RunResult(
                seed,
                result.coverage(),
                result.violation()
                        .map(violation -> violation + "\n" + result.faults().print()));
    }

    /**
     * The result of a run with one sick node, which stalls repeatedly and loses messages.
     *
     * @param seed the seed that replays the run
     * @param healthyRemoved the number of other nodes that were removed, which must be 0
     * @param isSickNodeRemoved whether the sick node was removed instead of recovering
     * @param violation the violation, or empty if the run passed
     */
    public record SickNodeResult(
            long seed, int healthyRemoved, boolean isSickNodeRemoved, Optional<String> violation) {}

    /**
     * Runs a cluster with the production failure detector, in which one node stalls and loses messages for the given
     * duration.
     */
    public static SickNodeResult runWithSickNode(long seed, int nodes, Duration sickDuration) {
        return SickNodeRun.run(seed, nodes, sickDuration);
    }

    /** Returns counters for this simulation's rare events, all set to 0. */
    public static CoverageCounters newCoverageCounters() {
        return CoverageCounters.of(DowningWorld.COVERAGE_EVENTS);
    }
}
