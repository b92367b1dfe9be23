package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent.Suspected;
import dev.muster.membership.MembershipEvent.Unreachable;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.LaunchedTests;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a paused node, as in a long garbage collection, and the other nodes see each other. */
@Tag("chaos")
@ClusterTest(
        nodes = 5,
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class PausedNodeIT {
    private static final int SHORT_PAUSES = 3;

    @Test
    void pauses_shorter_than_the_minimum_suspicion_timeout_are_not_reported(Cluster cluster) {
        FailureDetectorQueries.begin(cluster);
        ClusterNode third = cluster.node("n3");
        Duration least = FailureDetectorQueries.leastSuspicion(third);

        for (int i = 0; i < SHORT_PAUSES; i++) {
            long beginNanos = System.nanoTime();
            third.pause();
            cluster.during(
                    "nobody is unreachable",
                    least.multipliedBy(6).dividedBy(10),
                    () -> System.nanoTime() - beginNanos > least.toNanos()
                            || FailureDetectorQueries.nobodyUnreachable(cluster));
            third.resume();
            Duration paused = Duration.ofNanos(System.nanoTime() - beginNanos);
            Assumptions.assumeTrue(
                    paused.compareTo(least) < 0,
                    () -> "this machine was too busy to end the pause in time: it took " + paused + " of " + least);
            FailureDetectorQueries.awaitAllAlive(cluster);
        }

        cluster.during(
                "nobody is unreachable",
                least.multipliedBy(2),
                () -> FailureDetectorQueries.nobodyUnreachable(cluster));
        assertThat(FailureDetectorQueries.told(cluster, Suspected.class).values())
                .as("suspicions, which the pauses were long enough for")
                .isNotEmpty()
                .allSatisfy(about -> assertThat(about).containsOnly(third.address()));
    }

    @Test
    void a_longer_pause_is_reported_by_all_and_refuted_without_suspecting_other_nodes(Cluster cluster) {
        FailureDetectorQueries.begin(cluster);
        ClusterNode third = cluster.node("n3");
        String address = third.address();
        Map<String, Long> before = FailureDetectorQueries.incarnations(third, cluster);
        assertThat(before).containsOnlyKeys("n1", "n2", "n4", "n5");

        third.pause();
        cluster.await(
                "every other node reports the paused one",
                Cluster.PATIENCE,
                () -> cluster.awake().stream()
                        .allMatch(node -> FailureDetectorQueries.toldTo(node, Unreachable.class)
                                .contains(address)));
        assertThat(cluster.awake())
                .hasSize(4)
                .allSatisfy(node ->
                        assertThat(node.members()).as("seen by %s", node.name()).contains(address + " UP unreachable"));
        third.resume();
        cluster.awaitAllUp();
        FailureDetectorQueries.awaitAllAlive(cluster);

        Map<String, Long> after = FailureDetectorQueries.incarnations(third, cluster);
        assertThat(after).containsOnlyKeys("n1", "n2", "n4", "n5");
        after.forEach((name, incarnation) ->
                assertThat(incarnation).as("held by %s", name).isGreaterThan(before.get(name)));
        cluster.during(
                "no other than the paused node was unreachable",
                FailureDetectorQueries.leastSuspicion(third).multipliedBy(2),
                () -> FailureDetectorQueries.onlyUnreachable(address, cluster));
        assertThat(FailureDetectorQueries.toldTo(third, Unreachable.class)).isEmpty();
        assertThat(suspectedBy(cluster.nodes("n1", "n2", "n4", "n5")))
                .as("who was slow, and not only for the one that woke")
                .containsAll(FailureDetectorQueries.toldTo(third, Suspected.class));
    }

    private static Set<String> suspectedBy(List<ClusterNode> nodes) {
        Set<String> suspected = new TreeSet<>();
        nodes.forEach(node -> suspected.addAll(FailureDetectorQueries.toldTo(node, Suspected.class)));
        return suspected;
    }

    @Test
    @ClusterTest(nodes = 3, entities = Ledger.class, setup = ActivationTracker.class)
    void a_node_replaced_during_a_pause_stops_serving_its_entities_and_terminates(Cluster cluster, History history) {
        wakeAfterReplacement(cluster, history);

        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    @ClusterTest(nodes = 3, entities = Ledger.class, setup = ActivationTracker.class)
    static class IgnoringItsLease {
        @Test
        void wake(Cluster cluster, History history) {
            cluster.node("n3").run(LeaseBypass::make);

            wakeAfterReplacement(cluster, history);

            assertThat(Checks.singleInstance(history.transcript())).isInstanceOf(Verdict.Violation.class);
        }
    }

    @Test
    void history_check_and_kit_detect_a_node_that_ignores_its_lease_and_overlaps_its_replacement() {
        LaunchedTests launched = LaunchedTests.of(IgnoringItsLease.class, Map.of("cluster.stall-bound", "10m"));

        // A failure of the test's own assertion would be the cause.
        assertThat(launched.failure()).hasMessageContaining("had two owners").hasNoCause();
    }

    /**
     * Pauses the node between requests, because a process paused inside a write keeps the embedded journal locked for
     * all nodes.
     */
    private static void wakeAfterReplacement(Cluster cluster, History history) {
        cluster.awaitAllUp();
        ClusterNode third = cluster.node("n3");
        List<ClusterNode> others = cluster.nodes("n1", "n2");
        third.run(LedgerPoller::begin);
        LedgerPoller.awaitAnswers(cluster, third);
        try (Load load = Load.begin(history, others)) {
            load.awaitAcknowledged(cluster, 100);
            load.betweenRequests(third::pause);
            cluster.awaitUp(others, Cluster.PATIENCE);
            LedgerPoller.awaitAnswers(cluster, others.get(0));
            third.resume();
            third.awaitTerminated(Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 100);
        }
    }
}
