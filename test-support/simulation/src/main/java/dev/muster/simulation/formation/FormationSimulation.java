package dev.muster.simulation.formation;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.formation.FormationProtocol;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.NodeStartTime;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Races of starting nodes, one for each seed: they start at random times, their discovery is empty, late, stale, partial and
 * wrong, messages are lost, doubled and late, nodes crash and start anew, in particular whoever is forming, and the network
 * is cut. No instant may see nodes of two clusters, and {@link #SETTLE_TIMEOUT_NANOS} after the faults have ended everyone must be of
 * one.
 *
 * <p>LinkFaults go as far as the core promises to bear them: either the network is cut for at most half of
 * {@code confirmWithin} at a time, or for longer, but then nothing starts anew before it has healed.
 */
public final class FormationSimulation {
    /** How long after the faults everyone must be of one cluster: twelve times {@code confirmWithin}. */
    public static final long SETTLE_TIMEOUT_NANOS = 60 * FormationScenario.SECONDS;

    private static final long MIN_CHAOS_NANOS = 12 * FormationScenario.SECONDS;

    /** Makes the core of one run. */
    @FunctionalInterface
    public interface ProtocolFactory {
        /** A core that starts now. */
        FormationProtocol create(NodeStartTime startTime, FormationSettings settings, RandomGenerator random);
    }

    private FormationSimulation() {}

    private static FormationProtocol createDefaultProtocol(
            NodeStartTime startTime, FormationSettings settings, RandomGenerator random) {
        return new FormationProtocol(startTime, settings, null, random);
    }

    /** One race of 2 to 9 nodes. */
    public static FormationRaceResult run(long seed) {
        return run(seed, 0, MIN_CHAOS_NANOS);
    }

    /**
     * One race.
     *
     * @param nodeCount how many start, at least 2; 0 lets the seed choose from 2 to 9
     * @param minChaosNanos how long faults last, at least; up to fifteen seconds come on top
     */
    public static FormationRaceResult run(long seed, int nodeCount, long minChaosNanos) {
        return run(seed, nodeCount, minChaosNanos, FormationSimulation::createDefaultProtocol);
    }

    /**
     * One race under the faults of {@code faultPlan} instead of those of the seed; nodes are called n1, n2 and so on. LinkFaults may go
     * beyond what the core promises to bear.
     *
     * @throws IllegalArgumentException if the plan names a node that there is not, or wants what cannot be simulated
     */
    public static FormationRaceResult run(long seed, int nodeCount, FaultPlan faultPlan) {
        faultPlan.requireNames(nodeNames(seed, nodeCount));
        FormationScenario scenario =
                FormationScenario.random(seed, nodeCount, MIN_CHAOS_NANOS).withFaultPlan(faultPlan);
        return new FormationWorld(seed, scenario, FormationSimulation::createDefaultProtocol)
                .run(seed, SETTLE_TIMEOUT_NANOS);
    }

    /** The names of the nodes in the race of {@code seed}; their number as in {@link #run(long, int, long)}. */
    public static List<String> nodeNames(long seed, int nodeCount) {
        return IntStream.range(
                        0,
                        FormationScenario.random(seed, nodeCount, MIN_CHAOS_NANOS)
                                .addresses()
                                .size())
                .mapToObj(FormationHost::nameOf)
                .toList();
    }

    /** One race of cores that {@code protocolFactory} makes. */
    public static FormationRaceResult run(
            long seed, int nodeCount, long minChaosNanos, ProtocolFactory protocolFactory) {
        return new FormationWorld(seed, FormationScenario.random(seed, nodeCount, minChaosNanos), protocolFactory)
                .run(seed, SETTLE_TIMEOUT_NANOS);
    }

    /** How long faults last at least where nobody says. */
    public static long defaultMinChaosNanos() {
        return MIN_CHAOS_NANOS;
    }
}
