package dev.muster.testkit;

import dev.muster.testkit.process.StartException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Brings all nodes of a cluster back up after faults. */
final class ClusterRecovery {
    private static final int MAX_ATTEMPTS = 8;
    /** Long enough for downing decisions that were in progress when the faults healed to take effect. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(25);

    private final Cluster cluster;

    ClusterRecovery(Cluster cluster) {
        this.cluster = cluster;
    }

    void run() {
        cluster.living().forEach(ClusterNode::resume);
        @Nullable Throwable lastFailure = null;
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            try {
                restartStoppedNodes();
                cluster.awaitAllUp(ATTEMPT_TIMEOUT);
                return;
            } catch (AssertionError | StartException failure) {
                lastFailure = failure;
            }
        }
        throw new AssertionError("Not all nodes are up after " + MAX_ATTEMPTS + " attempts", lastFailure);
    }

    /**
     * Restarts the nodes concurrently, because after all of them were downed a single node may be unable to form a
     * cluster.
     */
    private void restartStoppedNodes() {
        cluster.living().stream().filter(ClusterNode::isTerminated).forEach(ClusterNode::kill);
        List<ClusterNode> stopped = new ArrayList<>(cluster.nodes());
        stopped.removeAll(cluster.living());
        ParallelTasks.map(stopped, node -> {
            node.restart();
            return node;
        });
    }
}
