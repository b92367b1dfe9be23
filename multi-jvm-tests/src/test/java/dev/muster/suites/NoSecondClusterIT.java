package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two contact points are partitioned until they terminate, and are then restarted. They are enough to form a cluster,
 * but must not, because the store shows that their cluster is still running.
 */
@Tag("chaos")
@ClusterTest(
        nodes = 5,
        formation = Formation.TOGETHER,
        entities = Ledger.class,
        setup = ActivationTracker.class,
        faults = FaultKind.PARTITION,
        network = {NetworkMode.NFTABLES, NetworkMode.PROXY},
        jvmFlags = "-Dmuster.initial-nodes=2")
class NoSecondClusterIT {
    /** Without the store check, the two nodes formed a second cluster within 48 s of the cut. */
    private static final Duration LONG = Duration.ofSeconds(60);

    @Test
    void nodes_restarted_while_partitioned_form_no_second_cluster(Cluster cluster, History history) {
        List<ClusterNode> few = cluster.nodes("n1", "n2");
        List<ClusterNode> many = cluster.nodes("n3", "n4", "n5");
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            FaultInForce cut = cluster.network().partition(few, many);
            few.forEach(node -> node.awaitTerminated(Cluster.PATIENCE));
            load.use(many);
            few.forEach(ClusterNode::kill);
            List<CompletableFuture<Void>> started = few.stream()
                    .map(node -> CompletableFuture.runAsync(node::restart))
                    .toList();
            cluster.during(
                    "nobody who is cut off becomes up",
                    LONG,
                    () -> started.stream().noneMatch(start -> start.isDone() && !start.isCompletedExceptionally()));
            load.awaitAcknowledged(cluster, 200);

            cut.heal();
            cluster.await(
                    "those who were cut off have started or given up",
                    Cluster.PATIENCE,
                    () -> started.stream().allMatch(CompletableFuture::isDone));
            cluster.recover();
            assertThat(cluster.nodes()).allMatch(ClusterNode::isAlive);
            load.use(cluster.nodes());
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }
}
