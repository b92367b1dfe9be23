package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests process crashes while clients send requests through all nodes. */
@ClusterTest(nodes = 5, formation = Formation.TOGETHER, entities = Ledger.class, setup = ActivationTracker.class)
class CrashIT {
    @Test
    @Tag("slow")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            jvmFlags = "-Dmuster.downing.local.stable-after=1h",
            faults = FaultKind.PARTITION,
            network = NetworkMode.PROXY)
    void detects_a_process_exit_on_the_same_host_while_its_port_still_accepts_connections(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.node("n3").kill();

        cluster.await(
                "a decision about n3", Cluster.PATIENCE, () -> !grounds(cluster).isEmpty());

        assertThat(grounds(cluster)).containsOnly("CRASH");
    }

    /** The user name is not a valid file name, so no node finds the lock files of the others. */
    @Test
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            jvmFlags = "-Duser.name=no/witness",
            faults = FaultKind.PARTITION,
            network = NetworkMode.PROXY)
    void a_process_behind_a_proxy_whose_exit_is_unobserved_is_replaced_after_lease_expiry(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.node("n3").kill();

        cluster.during(
                "its lease may be valid",
                Duration.ofSeconds(2),
                () -> grounds(cluster).isEmpty());

        cluster.awaitUp(cluster.nodes("n1", "n2"), Cluster.PATIENCE);
        assertThat(grounds(cluster)).isNotEmpty();
    }

    private static List<String> grounds(Cluster cluster) {
        return cluster.nodes("n1", "n2").stream()
                .flatMap(node -> node.<List<String>>call(CrashIT::groundsOf).stream())
                .toList();
    }

    private static List<String> groundsOf(Node node) {
        return node.membership().decisions().stream()
                .map(decision -> decision.ground().name())
                .toList();
    }

    @Test
    @Tag("chaos")
    void survivors_take_over_from_any_crashed_node(Cluster cluster, History history) {
        requireTakenOver(cluster, history, cluster.nodes("n4"));
    }

    @Test
    @Tag("chaos")
    void three_of_five_nodes_take_over_from_two_that_crash_together(Cluster cluster, History history) {
        requireTakenOver(cluster, history, cluster.nodes("n1", "n3"));
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 3, entities = Ledger.class, setup = ActivationTracker.class)
    void one_of_three_nodes_takes_over_within_ten_seconds_from_two_that_crash_together(
            Cluster cluster, History history) {
        cluster.awaitAllUp();
        List<ClusterNode> survivor = cluster.nodes("n3");
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);

            long killNanos = System.nanoTime();
            cluster.nodes("n1", "n2").forEach(ClusterNode::kill);
            load.use(survivor);
            cluster.awaitUp(survivor, Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 200);
            Duration pause = Duration.ofNanos(System.nanoTime() - killNanos);

            cluster.note("The survivor had acknowledged 200 requests " + pause.toMillis() + " ms after the kill");
            assertThat(pause).isLessThan(Duration.ofSeconds(10));
            cluster.recover();
            load.use(cluster.nodes());
            load.awaitAcknowledged(cluster, 200);
        }
        Audit.requireValid(cluster, survivor.get(0), history);
    }

    @Test
    @Tag("chaos")
    void two_of_five_nodes_take_over_from_three_that_crash_together(Cluster cluster, History history) {
        requireTakenOver(cluster, history, cluster.nodes("n1", "n2", "n3"));
    }

    @Test
    @Tag("chaos")
    void no_acknowledged_write_is_lost_when_all_nodes_crash_and_restart(Cluster cluster, History history) {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            cluster.nodes().forEach(ClusterNode::kill);
            cluster.recover();
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    private static void requireTakenOver(Cluster cluster, History history, List<ClusterNode> killed) {
        requireTakenOver(cluster, history, killed, () -> {}, () -> {});
    }

    /** @param afterKill runs before the nodes are started again */
    static void requireTakenOver(
            Cluster cluster, History history, List<ClusterNode> killed, Runnable beforeKill, Runnable afterKill) {
        cluster.awaitAllUp();
        List<ClusterNode> others = new ArrayList<>(cluster.nodes());
        others.removeAll(killed);
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            beforeKill.run();
            killed.forEach(ClusterNode::kill);
            load.use(others);
            afterKill.run();
            cluster.awaitUp(others, Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 200);

            cluster.recover();
            load.use(cluster.nodes());
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, others.get(0), history);
    }
}
