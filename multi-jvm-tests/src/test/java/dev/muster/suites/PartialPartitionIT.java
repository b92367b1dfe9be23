package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.formation.MemberChanged.Kind;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests partitions in which only some pairs of nodes can communicate. The resolver may keep either side; the guarantee
 * is that two sides never serve the same entity and that no acknowledged write is lost.
 */
@Tag("chaos")
class PartialPartitionIT {
    /**
     * Long enough for failed links to count as unreachability, for the resolver to decide, and for downed nodes to
     * terminate.
     */
    private static final Duration LONG = Duration.ofSeconds(20);

    /** Long enough for links to fail, but too short for a node to become unreachable. */
    private static final Duration SHORT = Duration.ofSeconds(3);

    /**
     * TCP retransmits after 0.2, 0.6, 1.4 and 3 s, so a retransmission succeeds in every period in which the link is
     * up. If all of them fell into down periods, the test would see one long outage.
     */
    private static final Duration DOWN = Duration.ofSeconds(1);

    private static final Duration UP = Duration.ofSeconds(2);
    private static final int FLAPS = 10;

    @Test
    @ClusterTest(
            nodes = 3,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.BRIDGE,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void two_nodes_connected_only_through_a_third_never_both_serve_an_entity(Cluster cluster, History history) {
        requireOneOwner(
                cluster, history, SHORT, all -> all.network().bridge(all.nodes("n1"), all.node("n2"), all.nodes("n3")));
    }

    @Test
    @ClusterTest(
            nodes = 5,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.BRIDGE,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void two_halves_with_a_bridge_between_them_do_not_both_serve_an_entity(Cluster cluster, History history) {
        requireOneOwner(
                cluster,
                history,
                LONG,
                all -> all.network().bridge(all.nodes("n1", "n2"), all.node("n3"), all.nodes("n4", "n5")));
    }

    @Test
    @ClusterTest(
            nodes = 5,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.RING,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void in_a_ring_no_entity_is_served_twice(Cluster cluster, History history) {
        requireOneOwner(cluster, history, LONG, all -> all.network().ring(all.nodes()));
    }

    @Test
    @ClusterTest(
            nodes = 5,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.CUT,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void sides_of_a_one_way_partition_never_both_serve_an_entity(Cluster cluster, History history) {
        requireOneOwner(
                cluster, history, LONG, all -> all.network().cut(all.nodes("n1", "n2", "n3"), all.nodes("n4", "n5")));
    }

    @Test
    @ClusterTest(
            nodes = 5,
            formation = Formation.TOGETHER,
            entities = Ledger.class,
            setup = ActivationTracker.class,
            faults = FaultKind.PARTITION,
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void a_flapping_link_causes_no_member_to_be_removed(Cluster cluster, History history) {
        cluster.awaitAllUp();
        long beginNanos = System.nanoTime();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            for (int i = 0; i < FLAPS; i++) {
                FaultInForce cut = cluster.network().partition(cluster.nodes("n1"), cluster.nodes("n4"));
                cluster.during("the link is down", DOWN, cut::isInForce);
                cut.heal();
                cluster.during("the link is up", UP, () -> !cut.isInForce());
            }
            cluster.awaitAllUp();
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        assertThat(MembershipEventQueries.about(cluster, Kind.DOWNED, beginNanos))
                .isEmpty();
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    private static void requireOneOwner(
            Cluster cluster, History history, Duration time, Function<Cluster, FaultInForce> fault) {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            FaultInForce partial = fault.apply(cluster);
            cluster.during("the fault is in force", time, partial::isInForce);
            cluster.note("before it heals:\n" + cluster.beliefs());
            partial.heal();
            cluster.recover();
            load.awaitAcknowledged(cluster, 200);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }
}
