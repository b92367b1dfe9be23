package dev.muster.simulation.downing;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.CoverageCounters;
import java.util.Optional;
import java.util.Set;

/**
 * One downing simulation with random faults. Two nodes must never serve the same shard at the same time. After the
 * faults end, all nodes must agree on the membership and serve every shard within a time limit.
 */
final class RandomDowningRun {
    /**
     * The result of a run.
     *
     * @param seed replays the run, together with {@code nodes}, {@code seconds} and {@code faults}
     * @param nodes the number of addresses
     * @param seconds the length of the fault period in virtual time
     * @param faults the injected faults
     * @param events the number of messages and timers handled
     * @param recoveryNanos the time from the end of the faults until the cluster had recovered
     * @param coverage the counts of rare events
     * @param violation the violation and its time, or empty if the run passed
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
     * Runs until the cluster has recovered or an invariant is violated.
     *
     * @param nodes at least 2, or 0 for a random number
     * @param faults the faults to inject, or empty for random faults
     */
    static Result run(long seed, int nodes, int seconds, Optional<FaultPlan> faults, Set<DowningRule> disabledRules) {
        return new RandomDowningRun(seed, nodes, seconds, faults, disabledRules).execute();
    }

    private Result execute() {
        long[] recoveryNanos = {0};
        Optional<String> violation = world.runAndCatchViolation(() -> {
            world.runFaultPeriod();
            recoveryNanos[0] = world.runUntilRecovered();
        });
        return new Result(
                seed,
                plan.addressCount(),
                seconds,
                plan.faults(),
                world.network.handledMessageAndTimerCount(),
                recoveryNanos[0],
                world.coverage,
                violation);
    }
}
