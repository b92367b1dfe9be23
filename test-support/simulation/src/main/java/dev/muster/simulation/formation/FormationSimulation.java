package dev.muster.simulation.formation;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.rules.FormationRule;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Simulates nodes racing to form a cluster, with one deterministic race per seed. Nodes start at random times, and
 * discovery returns empty, late, stale, partial and wrong results. Messages are lost, duplicated and delayed, the
 * network is partitioned, and nodes crash and restart, especially while they are forming a cluster. Two clusters must
 * never exist at the same instant, and all nodes must be in one cluster within {@link #SETTLE_TIMEOUT_NANOS} after the
 * faults end.
 *
 * <p>The generated faults stay within what the protocol guarantees to tolerate: each partition lasts at most half of
 * {@code confirmWithin}, or partitions last longer but no node restarts until they have healed, or a single partition
 * isolates the founding node for 3 to 10 s while other nodes may restart.
 */
public final class FormationSimulation {
    /**
     * The time after the faults end within which all nodes must be in one cluster: twelve times {@code confirmWithin}.
     */
    public static final long SETTLE_TIMEOUT_NANOS = 60 * FormationScenario.SECONDS;

    private static final long MIN_CHAOS_NANOS = 12 * FormationScenario.SECONDS;

    private FormationSimulation() {}

    /**
     * Runs one simulation in which 2 to 9 nodes start concurrently and must form a single cluster despite random
     * faults.
     */
    public static FormationRaceResult run(long seed) {
        return run(seed, 0, MIN_CHAOS_NANOS);
    }

    /**
     * Runs one simulation in which nodes start concurrently and must form a single cluster despite random faults.
     *
     * @param nodeCount the number of nodes, at least 2; 0 chooses 2 to 9 based on the seed
     * @param minChaosNanos the minimum duration of the faults; the seed adds up to 15 seconds
     */
    public static FormationRaceResult run(long seed, int nodeCount, long minChaosNanos) {
        return run(seed, nodeCount, minChaosNanos, Set.of());
    }

    /**
     * Runs one race with the faults of the given plan instead of those generated from the seed. The nodes are named n1,
     * n2 and so on. The plan may exceed what the protocol guarantees to tolerate.
     *
     * @throws IllegalArgumentException if the plan names an unknown node or contains a fault that cannot be simulated
     */
    public static FormationRaceResult run(long seed, int nodeCount, FaultPlan faultPlan) {
        faultPlan.requireNames(nodeNames(seed, nodeCount));
        FormationScenario scenario =
                FormationScenario.random(seed, nodeCount, MIN_CHAOS_NANOS).withFaultPlan(faultPlan);
        return new FormationWorld(seed, scenario, Set.of()).run(seed, SETTLE_TIMEOUT_NANOS);
    }

    /**
     * Returns the names of the nodes in the simulation for {@code seed}. If {@code nodeCount} is 0, the seed determines
     * their number.
     */
    public static List<String> nodeNames(long seed, int nodeCount) {
        return IntStream.range(
                        0,
                        FormationScenario.random(seed, nodeCount, MIN_CHAOS_NANOS)
                                .addresses()
                                .size())
                .mapToObj(FormationHost::nameOf)
                .toList();
    }

    /** Runs one cluster formation simulation, with the given rules disabled. */
    public static FormationRaceResult run(
            long seed, int nodeCount, long minChaosNanos, Set<FormationRule> disabledRules) {
        return new FormationWorld(seed, FormationScenario.random(seed, nodeCount, minChaosNanos), disabledRules)
                .run(seed, SETTLE_TIMEOUT_NANOS);
    }

    /** Returns the default minimum duration of the faults. */
    public static long defaultMinChaosNanos() {
        return MIN_CHAOS_NANOS;
    }
}
