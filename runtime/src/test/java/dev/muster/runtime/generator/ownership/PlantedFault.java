package dev.muster.runtime.generator.ownership;

import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.function.Consumer;

/** A safeguard that a test removes from a simulation, to show that the checks notice. */
public enum PlantedFault {
    /** Entities reply as long as their process runs. */
    NO_LEASE_CHECK("A read must contain", cluster -> cluster.setLeaseCheck(SimulatedNode::isRunning)),

    /** The locks of a node are released when it stops responding, and not when its lease has expired. */
    EARLY_LOCK_RELEASE("The holders of a lock must not overlap", PlantedFault::releaseLocksOfPausedNodes);

    private final String brokenRule;
    private final Consumer<SimulatedCluster> planting;

    PlantedFault(String brokenRule, Consumer<SimulatedCluster> planting) {
        this.brokenRule = brokenRule;
        this.planting = planting;
    }

    /** Returns the start of the rule that must report this fault. */
    public String brokenRule() {
        return brokenRule;
    }

    public void plantIn(SimulatedCluster cluster) {
        planting.accept(cluster);
    }

    private static void releaseLocksOfPausedNodes(SimulatedCluster cluster) {
        cluster.runningNodes().stream()
                .filter(SimulatedNode::isPaused)
                .forEach(cluster.testNode().application()::onNodeRemoved);
        cluster.scheduler().runAfter(500_000_000, () -> releaseLocksOfPausedNodes(cluster));
    }
}
