package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests replicated data and presence while nodes are killed, replaced or slow. {@link ConvergenceIT} covers network
 * faults.
 */
@Tag("chaos")
class ReplicaFaultsIT {
    private static final int MARKS = 50;

    @Test
    @ClusterTest(nodes = 3)
    void three_nodes_lose_only_the_last_writes_of_a_killed_node(Cluster cluster) {
        requireKeptAfterKill(cluster);
    }

    @Test
    @ClusterTest(nodes = 5)
    void five_nodes_lose_only_the_last_writes_of_a_killed_node(Cluster cluster) {
        requireKeptAfterKill(cluster);
    }

    @Test
    @ClusterTest(nodes = 3)
    void three_nodes_lose_nothing_while_each_is_replaced(Cluster cluster) {
        requireKeptWhileReplaced(cluster);
    }

    @Test
    @ClusterTest(nodes = 5)
    void five_nodes_lose_nothing_while_each_is_replaced(Cluster cluster) {
        requireKeptWhileReplaced(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 3,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void three_nodes_lose_no_data_or_members_while_one_is_slow_and_paused(Cluster cluster) {
        requireKeptWithSlowNode(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 5,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void five_nodes_lose_no_data_or_members_while_one_is_slow_and_paused(Cluster cluster) {
        requireKeptWithSlowNode(cluster);
    }

    private static void requireKeptAfterKill(Cluster cluster) {
        ReplicatedWrites marks = begun(cluster);
        ClusterNode lost = cluster.node("n2");
        List<ClusterNode> others = without(cluster, lost);
        ReplicatedWrites.flush(lost);

        others.forEach(node -> node.run(SessionsRemoved::watch));
        marks.makeAtRisk(lost, MARKS);
        lost.kill();
        marks.make(others, MARKS);
        marks.awaitPresent(others);
        others.forEach(node -> SessionsRemoved.requireSoon(cluster, node));

        lost.restart();
        cluster.awaitAllUp();
        marks.make(cluster.nodes(), MARKS);
        ReplicatedWrites.join(List.of(lost));
        marks.requireKept();
    }

    private static void requireKeptWhileReplaced(Cluster cluster) {
        ReplicatedWrites marks = begun(cluster);
        for (ClusterNode leaving : cluster.nodes()) {
            marks.make(List.of(leaving), MARKS);
            leaving.stop();
            marks.make(without(cluster, leaving), MARKS);
            marks.awaitPresent(without(cluster, leaving));
            leaving.restart();
            cluster.awaitAllUp();
            ReplicatedWrites.join(List.of(leaving));
        }
        marks.requireKept();
    }

    private static void requireKeptWithSlowNode(Cluster cluster) {
        ReplicatedWrites marks = begun(cluster);
        ClusterNode slow = cluster.node("n2");
        List<ClusterNode> others = without(cluster, slow);

        slow.cpuQuota(0.1);
        for (int round = 0; round < 10; round++) {
            marks.make(cluster.nodes(), MARKS);
        }
        slow.unlimited();
        slow.pause();
        marks.make(others, MARKS);
        cluster.during(
                "the session of the node that stands still is there",
                Duration.ofSeconds(3),
                () -> others.stream()
                        .allMatch(node -> node.<List<String>>call(ReplicatedWrites::present)
                                .contains(slow.name())));
        slow.resume();

        marks.requireKept();
    }

    private static ReplicatedWrites begun(Cluster cluster) {
        cluster.awaitAllUp();
        ReplicatedWrites marks = new ReplicatedWrites(cluster);
        ReplicatedWrites.join(cluster.nodes());
        marks.awaitPresent(cluster.nodes());
        marks.make(cluster.nodes(), MARKS);
        return marks;
    }

    private static List<ClusterNode> without(Cluster cluster, ClusterNode node) {
        List<ClusterNode> others = new ArrayList<>(cluster.nodes());
        others.remove(node);
        return others;
    }
}
