package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that projections equal a full replay of the events, even if nodes are killed while consumers run. */
class ConsumersIT {
    private static final int PURSES = 50;
    private static final int BURST = 500;

    @BeforeAll
    static void clear() throws SQLException, IOException {
        Views.clear("few", "many");
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 3, entities = Purse.class, setup = Views.class, jvmFlags = "-D" + Views.NAME + "=few")
    void projections_are_correct_after_their_nodes_are_killed(Cluster cluster) {
        TransfersIT.requireRightBalances(cluster, 1);

        awaitRightViews(cluster);
    }

    @Test
    @Tag("chaos")
    @ClusterTest(nodes = 3, entities = Purse.class, setup = Views.class, jvmFlags = "-D" + Views.NAME + "=many")
    void projections_are_correct_after_repeated_node_kills(Cluster cluster) {
        requireRightViewsAfterRandomKills(cluster, 8);
    }

    /** The cluster's seed determines which node is killed, and after how many events of a burst. */
    static void requireRightViewsAfterRandomKills(Cluster cluster, int kills) {
        Random random = new Random(cluster.seed());
        cluster.awaitAllUp();
        for (int kill = 0; kill < kills; kill++) {
            ClusterNode victim =
                    cluster.nodes().get(random.nextInt(cluster.nodes().size()));
            ClusterNode client = cluster.anyOther(victim);
            int awaited = random.nextInt(BURST);
            client.call(node -> deposit(node, BURST), Cluster.PATIENCE);
            client.call(node -> deposit(node, awaited), Cluster.PATIENCE);
            System.out.println("consumers: " + victim.name() + " is killed after " + awaited + " of a burst");
            victim.kill();
            victim.restart();
            cluster.awaitAllUp();
        }
        cluster.node("n1").call(node -> deposit(node, BURST), Cluster.PATIENCE);

        awaitRightViews(cluster);
    }

    /** Starts a burst of deposits and waits for the first {@code awaited} replies. */
    private static int deposit(Node node, int awaited) {
        List<CompletableFuture<Long>> asked = IntStream.range(0, BURST)
                .mapToObj(number -> node.entity(Purse.class, "p" + number % PURSES)
                        .once(UUID.randomUUID().toString())
                        .ask(new Purse.Deposit(number + 1), Cluster.PATIENCE)
                        .toCompletableFuture())
                .toList();
        asked.subList(0, awaited).forEach(CompletableFuture::join);
        return awaited;
    }

    private static void awaitRightViews(Cluster cluster) {
        ClusterNode node = cluster.node("n1");
        cluster.await(
                "the views are what a replay makes of the events",
                Cluster.PATIENCE,
                () -> node.<String>call(Views::difference).isEmpty());
    }
}
