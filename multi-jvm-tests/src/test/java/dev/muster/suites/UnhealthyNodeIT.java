package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.formation.MemberChanged;
import dev.muster.testkit.formation.MemberChanged.Kind;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node that pauses repeatedly and loses many packets until it leaves. */
@Tag("chaos")
@ClusterTest(nodes = 5, entities = Ledger.class, setup = ActivationTracker.class, faults = FaultKind.LOSS)
class UnhealthyNodeIT {
    private static final Duration SICK_FOR = Duration.ofMinutes(2);
    private static final double LOSS = 0.3;

    @Test
    void an_unhealthy_node_causes_no_healthy_node_to_be_removed(Cluster cluster, History history) {
        cluster.awaitAllUp();
        ClusterNode sick = cluster.node("n3");
        List<ClusterNode> healthy = cluster.nodes("n1", "n2", "n4", "n5");
        SplittableRandom chance = new SplittableRandom(cluster.seed());

        try (Load load = Load.begin(history, healthy)) {
            load.awaitAcknowledged(cluster, 200);
            cluster.network().from(sick).loss(LOSS);
            cluster.network().to(sick).loss(LOSS);
            long beginNanos = System.nanoTime();
            while (System.nanoTime() - beginNanos < SICK_FOR.toNanos() && !sick.isTerminated()) {
                sick.pause();
                requireOnlySickLost(cluster, sick, chance.nextInt(100, 1500));
                sick.resume();
                requireOnlySickLost(cluster, sick, chance.nextInt(100, 3000));
            }
            cluster.network().heal();
            if (sick.isTerminated()) {
                sick.kill();
            } else {
                sick.stop();
            }
            cluster.awaitUp(healthy, Cluster.PATIENCE);
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }

        assertThat(lost(cluster)).as("members that were lost").isSubsetOf(sick.address());
        Audit.requireValid(cluster, healthy.get(0), history);
    }

    private static void requireOnlySickLost(Cluster cluster, ClusterNode sick, int millis) {
        cluster.during(
                "no healthy member is lost",
                Duration.ofMillis(millis),
                () -> Set.of(sick.address()).containsAll(lost(cluster)));
    }

    /** Returns the addresses of the members that were downed or removed. */
    private static Set<String> lost(Cluster cluster) {
        Set<String> addresses = new TreeSet<>();
        cluster.events().stream()
                .filter(event -> !event.node().equals("n3"))
                .flatMap(event -> event.as(MemberChanged.class).stream())
                .filter(change -> change.kind() == Kind.DOWNED || change.kind() == Kind.REMOVED)
                .forEach(change -> addresses.add(change.address()));
        return addresses;
    }
}
