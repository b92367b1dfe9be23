package dev.muster.simulation.downing;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.lease.Rule;
import dev.muster.simulation.Marks;
import java.util.Optional;
import java.util.Set;

/**
 * One random run: a cluster under arbitrary faults, in which nobody may act in two places; then, when these have ended, everybody has
 * to be at one and serve every shard within a bound.
 */
final class RandomRun {
    /**
     * What came of a run.
     *
     * @param seed replays it, with the next three
     * @param nodes how many addresses there were
     * @param seconds how long faults could happen, in virtual time
     * @param faults which did
     * @param events messages handled and timers fired
     * @param recoveredNanos from the end of the faults until all was well
     * @param marks which rare things happened
     * @param violation what was broken, and when
     */
    record Result(
            long seed,
            int nodes,
            int seconds,
            FaultPlan faults,
            long events,
            long recoveredNanos,
            Marks marks,
            Optional<String> violation) {}

    private final long seed;
    private final int seconds;
    private final Plan plan;
    private final World world;

    private RandomRun(long seed, int nodes, int seconds, Optional<FaultPlan> given, Set<Rule> off) {
        Plan drawn = Plan.random(seed, nodes, seconds);
        this.seed = seed;
        this.seconds = seconds;
        this.plan = given.map(drawn::with).orElse(drawn);
        this.world = new World(seed, plan, off);
    }

    /**
     * Runs to the end or to the first violation.
     *
     * @param nodes at least 2, or 0 to draw it
     * @param faults empty to draw them
     */
    static Result run(long seed, int nodes, int seconds, Optional<FaultPlan> faults, Set<Rule> off) {
        return new RandomRun(seed, nodes, seconds, faults, off).result();
    }

    private Result result() {
        long[] recoveredNanos = {0};
        Optional<String> violation = world.brokenBy(() -> {
            world.disturb();
            recoveredNanos[0] = world.recover();
        });
        return new Result(
                seed,
                plan.addresses(),
                seconds,
                plan.faults(),
                world.network.handled(),
                recoveredNanos[0],
                world.marks,
                violation);
    }
}
