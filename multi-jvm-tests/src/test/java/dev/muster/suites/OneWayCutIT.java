package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.formation.MemberChanged.Kind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a link that fails in one direction, for less time than it takes a failed link to make a node unreachable. */
@Tag("chaos")
@ClusterTest(
        nodes = 3,
        faults = FaultKind.CUT,
        jvmFlags = {OneWayCutIT.PATIENT_WITH_LINKS, DowningFlags.LATE, DowningFlags.PATIENT})
class OneWayCutIT {
    static final String PATIENT_WITH_LINKS = "-Dmuster.swim.local.link-failed-after=120s";

    private static final Duration LONGER_THAN_A_SUSPICION = Duration.ofSeconds(6);

    @Test
    void a_one_way_cut_is_reported_as_a_dead_link_and_makes_no_node_unreachable(Cluster cluster) {
        requireOnlyLinksDown(cluster, cluster.node("n1"), cluster.node("n2"));
    }

    @Test
    @ClusterTest(
            nodes = 4,
            faults = FaultKind.CUT,
            jvmFlags = {OneWayCutIT.PATIENT_WITH_LINKS, DowningFlags.LATE, DowningFlags.PATIENT})
    void a_reverse_cut_among_four_nodes_is_reported_as_a_dead_link_only(Cluster cluster) {
        requireOnlyLinksDown(cluster, cluster.node("n4"), cluster.node("n1"));
    }

    private static void requireOnlyLinksDown(Cluster cluster, ClusterNode from, ClusterNode to) {
        cluster.awaitAllUp();
        List<ClusterNode> ends = List.of(from, to);

        FaultInForce cut = cluster.network().cut(from, to);
        long cutNanos = System.nanoTime();
        ends.forEach(node -> MembershipEventQueries.await(node, Kind.LINK_DOWN, cutNanos));
        cluster.during(
                "nobody is unreachable",
                LONGER_THAN_A_SUSPICION,
                () -> MembershipEventQueries.about(cluster, Kind.UNREACHABLE, cutNanos)
                        .isEmpty());
        cut.heal();
        long healNanos = System.nanoTime();
        ends.forEach(node -> MembershipEventQueries.await(node, Kind.LINK_UP, healNanos));

        cluster.awaitAllUp();
        assertThat(MembershipEventQueries.about(cluster, Kind.LINK_DOWN, cutNanos))
                .as("nodes whose links were told to be down")
                .isSubsetOf(from.address(), to.address());
        assertThat(MembershipEventQueries.about(cluster, Kind.UNREACHABLE, cutNanos))
                .isEmpty();
    }
}
