package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.formation.Formation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that nodes restarted with the same address and seeds rejoin the cluster that kept running without them. */
@Tag("chaos")
@ClusterTest(nodes = 5, formation = Formation.TOGETHER)
class RejoinIT {
    @Test
    void the_first_seed_rejoins_instead_of_forming_a_cluster_however_fast_it_restarts(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode first = cluster.node("n1");
        List<String> others = NodeIds.seenBy(cluster.node("n2"));
        others.remove(NodeIds.of(first));

        first.kill();
        first.restart();

        cluster.awaitAllUp();
        requireOneCluster(cluster, others, List.of(first));
    }

    @Test
    void a_minority_that_was_downed_and_restarted_rejoins_without_help(Cluster cluster) {
        cluster.awaitAllUp();
        List<ClusterNode> minority = List.of(cluster.node("n1"), cluster.node("n4"));
        List<String> majority = NodeIds.seenBy(cluster.node("n2"));
        minority.forEach(node -> majority.remove(NodeIds.of(node)));

        minority.forEach(ClusterNode::pause);
        cluster.await(
                "the majority removes the minority",
                Cluster.PATIENCE,
                () -> cluster.awake().stream()
                        .allMatch(node -> NodeIds.seenBy(node).equals(majority)));
        minority.forEach(ClusterNode::resume);
        for (ClusterNode node : minority) {
            cluster.await(
                    node + " learns that it is out",
                    Cluster.PATIENCE,
                    () -> node.call(member -> member.system().whenTerminated().isCompleted()));
            node.kill();
            node.restart();
        }

        cluster.awaitAllUp();
        requireOneCluster(cluster, majority, minority);
    }

    private static void requireOneCluster(Cluster cluster, List<String> stayed, List<ClusterNode> returned) {
        List<String> expected = new ArrayList<>(stayed);
        returned.forEach(node -> expected.add(NodeIds.of(node)));
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(NodeIds.seenBy(node))
                        .as("seen by %s", node.name())
                        .containsExactlyInAnyOrderElementsOf(expected));
    }
}
