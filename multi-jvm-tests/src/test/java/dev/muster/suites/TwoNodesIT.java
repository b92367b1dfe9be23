package dev.muster.suites;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.history.History;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that either of two nodes that share a store keeps serving without the other, which later rejoins. */
@ClusterTest(
        nodes = 2,
        entities = Ledger.class,
        setup = ActivationTracker.class,
        faults = FaultKind.PARTITION,
        network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
class TwoNodesIT {
    @Test
    @Tag("slow")
    void either_node_keeps_serving_when_the_other_is_killed(Cluster cluster, History history) {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            for (ClusterNode killed : cluster.nodes()) {
                List<ClusterNode> other = List.of(cluster.anyOther(killed));
                killed.kill();
                load.use(other);
                cluster.awaitUp(other, Cluster.PATIENCE);
                load.awaitAcknowledged(cluster, 200);
                cluster.recover();
                load.use(cluster.nodes());
            }
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    @Test
    @Tag("slow")
    void one_node_survives_a_partition_and_the_other_rejoins(Cluster cluster, History history) {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            FaultInForce cut = cluster.network().partition(cluster.nodes("n1"), cluster.nodes("n2"));
            cluster.await(
                    "one of them ends",
                    Cluster.PATIENCE,
                    () -> cluster.nodes().stream().anyMatch(ClusterNode::isTerminated));
            load.awaitAcknowledged(cluster, 200);
            cut.heal();
            cluster.recover();
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }
}
