package dev.muster.runtime.generator.ownership;

import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;

/** A safeguard that a test removes from a simulation, to show that the checks notice. */
public enum PlantedFault {
    /** The store accepts the writes of former owners. */
    NO_FENCE_CHECK,
    /** Entities reply as long as their process runs. */
    NO_LEASE_CHECK,
    /** The locks of a node are released when it stops responding, and not when its lease has expired. */
    EARLY_LOCK_RELEASE;

    public void plantIn(SimulatedCluster cluster) {
        switch (this) {
            case NO_FENCE_CHECK -> cluster.store().disableFenceChecks();
            case NO_LEASE_CHECK -> cluster.setLeaseCheck(SimulatedNode::isRunning);
            case EARLY_LOCK_RELEASE -> releaseLocksOfPausedNodes(cluster);
        }
    }

    private static void releaseLocksOfPausedNodes(SimulatedCluster cluster) {
        cluster.runningNodes().stream()
                .filter(SimulatedNode::isPaused)
                .forEach(cluster.testNode().application()::onNodeRemoved);
        cluster.scheduler().runAfter(Duration.ofMillis(500).toNanos(), () -> releaseLocksOfPausedNodes(cluster));
    }
}
