package dev.muster.simulation.exploration;

import dev.muster.simulation.Explorer;
import dev.muster.simulation.StateDigest;
import dev.muster.simulation.downing.ExplorationScenario;
import dev.muster.simulation.downing.ExplorationScenario.Disturbance;
import dev.muster.simulation.downing.ExplorationScenario.Disturbance.Kind;
import dev.muster.simulation.downing.ExplorationScenario.LinkMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adapts an {@link ExploredCluster} to the model checker, {@link Explorer}. In every state, the next step either
 * injects a fault or membership change, up to a limit, or runs the next phase of normal operation, which alternates
 * between lease renewal and membership gossip.
 */
public final class Exploration implements Explorer.State<Exploration.Step> {
    /** The predefined scenarios, by name. */
    public static final Map<String, ExplorationScenario> SCENARIOS = createScenarios();

    /**
     * The number of fault-free steps that run before model checking starts, so that all initial members are up and hold
     * leases.
     */
    private static final int WARMUP_STEPS = 24;

    /**
     * One step of the model checker. It injects {@code disturbance}, a fault or membership change, or lets the cluster
     * run its next lease or membership phase if that is null.
     */
    public record Step(@Nullable Disturbance disturbance, String description) {
        private static final Step ROUND = new Step(null, "round");

        @Override
        public String toString() {
            return description;
        }
    }

    private final ExploredCluster cluster;
    private int remainingDisturbances;

    private static Map<String, ExplorationScenario> createScenarios() {
        Map<String, ExplorationScenario> scenarios = new LinkedHashMap<>();
        scenarios.put("partitions-of-3", ExplorationScenario.of(3, 2, LinkMode.BOTH_WAYS, Kind.LINKS));
        scenarios.put(
                "partitions-of-3-seen-late",
                ExplorationScenario.of(3, 2, LinkMode.BOTH_WAYS, Kind.LINKS).withDetectionDelay(1));
        scenarios.put("one-way-cuts-of-3", ExplorationScenario.of(3, 2, LinkMode.ONE_WAY, Kind.LINKS));
        scenarios.put("late-messages-of-3", ExplorationScenario.of(3, 2, LinkMode.BOTH_WAYS, Kind.LINKS, Kind.DELAY));
        scenarios.put("crashes-of-3", ExplorationScenario.of(3, 3, LinkMode.HALVES, Kind.LINKS, Kind.CRASH));
        scenarios.put(
                "pauses-and-leaves-of-3",
                ExplorationScenario.of(3, 3, LinkMode.HALVES, Kind.LINKS, Kind.PAUSE, Kind.LEAVE));
        scenarios.put(
                "joins-and-leaves-of-3-and-1",
                ExplorationScenario.of(3, 3, LinkMode.HALVES, Kind.LINKS, Kind.JOIN, Kind.LEAVE)
                        .withJoiners(1));
        scenarios.put("partitions-of-5", ExplorationScenario.of(5, 2, LinkMode.HALVES, Kind.LINKS));
        return scenarios;
    }

    private Exploration(ExploredCluster cluster, int remainingDisturbances) {
        this.cluster = cluster;
        this.remainingDisturbances = remainingDisturbances;
    }

    /**
     * Explores a scenario from the point at which all initial members are up, and stops after {@code maxStates} states.
     */
    public static Explorer.Result<Step> explore(ExplorationScenario scenario, int maxStates) {
        ExploredCluster cluster = new ExploredCluster(scenario);
        for (int round = 0; round < WARMUP_STEPS; round++) {
            cluster.runNextLeaseOrMembershipPhase();
        }
        return Explorer.explore(new Exploration(cluster, scenario.maxDisturbances()), maxStates);
    }

    @Override
    public List<Step> enabledSteps() {
        List<Step> steps = new ArrayList<>();
        if (remainingDisturbances > 0) {
            cluster.possibleDisturbances()
                    .forEach(disturbance -> steps.add(new Step(disturbance, disturbance + "" + cluster)));
        }
        steps.add(Step.ROUND);
        return steps;
    }

    @Override
    public void apply(Step step) {
        Disturbance disturbance = step.disturbance();
        if (disturbance == null) {
            cluster.runNextLeaseOrMembershipPhase();
        } else {
            cluster.applyDisturbance(disturbance);
            remainingDisturbances--;
        }
    }

    @Override
    public Exploration copy() {
        return new Exploration(cluster.copy(), remainingDisturbances);
    }

    @Override
    public StateDigest.Value digest() {
        return cluster.digest();
    }

    @Override
    public int remainingFaultBudget() {
        return remainingDisturbances;
    }
}
