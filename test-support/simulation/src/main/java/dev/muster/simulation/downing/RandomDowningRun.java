package dev.muster.simulation.downing;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.lease.DowningRule;
import dev.muster.simulation.CoverageCounters;
import java.util.Optional;
import java.util.Set;

/**
 * One random run: a cluster under arbitrary faults, in which nobody may act in two places; then, when these have ended, everybody has
 * to be at one and serve every shard within a bound.
 */
final class RandomDowningRun {
    /**
     * What came of a run.
     *
     * @param seed replays it, with the next three
     * @param nodes how many addresses there were
     * @param seconds how long faults could happen, in virtual time
     * @param faults which did
     * @param events messages handled and timers fired
     * @param recoveryNanos from the end of the faults until all was well
     * @param coverage which rare things happened
     * @param violation what was broken, and when
     */
    record Result(
            long seed,
            int nodes,
            int seconds,
            FaultPlan faults,
            long events,
            long recoveryNanos,
            CoverageCounters coverage,
            Optional<String> violation) {}

    private final long seed;
    private final int seconds;
    private final DowningRunPlan plan;
    private final DowningWorld world;

    private RandomDowningRun(
            long seed, int nodes, int seconds, Optional<FaultPlan> givenFaults, Set<DowningRule> disabledRules) {
        DowningRunPlan randomPlan = DowningRunPlan.random(seed, nodes, seconds);
        this.seed = seed;
        this.seconds = seconds;
        this.plan = givenFaults.map(randomPlan::withFaults).orElse(randomPlan);
        this.world = new DowningWorld(seed, plan, disabledRules);
    }

    /**
     * Runs to the end or to the first violation.
     *
     * @param nodes at least 2, or 0 to draw it
     * @param faults empty to draw them
     */
    static Result run(long seed, int nodes, int seconds, Optional<FaultPlan> faults, Set<DowningRule> disabledRules) {
        return new RandomDowningRun(seed, nodes, seconds, faults, disabledRules).execute();
    }

    private Result execute() {
        long[] recoveryNanos = {0};
        Optional<String> violation = world.catchViolation(() -> {
            world.runFaultPeriod();
            recoveryNanos[0] = world.runUntilRecovered();
        });
        return new Result(
                seed,
                plan.addressCount(),
                seconds,
                plan.faults(),
                world.network.handledCount(),
                recoveryNanos[0],
                world.coverage,
                violation);
    }
}
