package dev.muster.simulation.downing;

import dev.muster.membership.lease.DowningRule;
import dev.muster.simulation.CoverageCounters;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Random runs of downing, leases and ownership, for the command line and for tests. */
public final class DowningSimulation {
    /** The rare things that are counted. */
    public static final List<String> COVERAGE_EVENTS = List.of(DowningWorld.COVERAGE_EVENTS);

    private static final int FAULT_SECONDS = 20;

    private DowningSimulation() {}

    /**
     * What came of a seed.
     *
     * @param seed replays it
     * @param coverage which rare things happened
     * @param violation what was broken and under which faults; empty when nothing was
     */
    public record RunResult(long seed, CoverageCounters coverage, Optional<String> violation) {}

    /** A cluster of two to nine nodes under the faults that {@code seed} draws, and its recovery. */
    public static RunResult run(long seed) {
        return run(seed, EnumSet.noneOf(DowningRule.class));
    }

    /** The same with some rules switched off. */
    static RunResult run(long seed, Set<DowningRule> disabledRules) {
        RandomDowningRun.Result result = RandomDowningRun.run(seed, 0, FAULT_SECONDS, Optional.empty(), disabledRules);
        return new RunResult(
                seed,
                result.coverage(),
                result.violation()
                        .map(violation -> violation + "\n" + result.faults().print()));
    }

    /**
     * What came of a cluster with one sick node.
     *
     * @param seed replays it
     * @param healthyRemoved how many of the others were removed, which nobody should be
     * @param isSickNodeRemoved whether the sick one was removed, and not as well as before
     * @param violation what was broken; empty when nothing was
     */
    public record SickNodeResult(
            long seed, int healthyRemoved, boolean isSickNodeRemoved, Optional<String> violation) {}

    /** A cluster of {@code nodes}, one of which is sick for so long. Its failure detection is the real one. */
    public static SickNodeResult runWithSickNode(long seed, int nodes, Duration sickDuration) {
        return SickNodeRun.run(seed, nodes, sickDuration);
    }

    /** Nothing has happened yet. */
    public static CoverageCounters newCoverageCounters() {
        return CoverageCounters.of(DowningWorld.COVERAGE_EVENTS);
    }
}
