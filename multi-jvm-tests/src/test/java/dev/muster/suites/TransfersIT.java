package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that money moves exactly once while nodes are killed. */
@ClusterTest(nodes = 3, entities = Purse.class)
class TransfersIT {
    @Test
    @Tag("slow")
    void each_transfer_counts_once_while_the_owners_of_the_purses_are_killed(Cluster cluster) {
        requireRightBalances(cluster, 1);
    }

    @Test
    @Tag("chaos")
    void each_transfer_counts_once_across_repeated_node_kills(Cluster cluster) {
        requireRightBalances(cluster, 6);
    }

    static void requireRightBalances(Cluster cluster, int kills) {
        cluster.awaitAllUp();
        ClusterNode client = cluster.node("n1");
        client.run(Transfers::begin);
        for (int kill = 0; kill < kills; kill++) {
            for (ClusterNode owner : cluster.nodes("n2", "n3")) {
                awaitMore(cluster, client);
                owner.kill();
                awaitMore(cluster, client);
                owner.restart();
                cluster.awaitAllUp();
            }
        }
        awaitMore(cluster, client);

        client.run(node -> Transfers.end());
        cluster.awaitOnAll(
                "all that was sent has arrived",
                node -> node.unanswered(Purse.class).isEmpty());
        assertThat(client.<List<Long>>call(Transfers::differences))
                .as("more than the books say")
                .containsOnly(0L);
        System.out.println("transfers: " + client.<Integer>call(node -> Transfers.done()));
    }

    private static void awaitMore(Cluster cluster, ClusterNode client) {
        int before = client.call(node -> Transfers.done());
        cluster.await(
                "a hundred more transfers are done",
                Cluster.PATIENCE,
                () -> client.<Integer>call(node -> Transfers.done()) >= before + 100);
    }
}
