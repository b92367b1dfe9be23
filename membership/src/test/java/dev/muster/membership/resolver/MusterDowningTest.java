package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.NodeLease;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.lease.MusterDowning;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.PlainNodes;
import dev.muster.membership.swim.SwimFailureDetector.SwimAccess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Kill;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a plain Pekko application that configures {@link MusterDowning} as its downing provider. */
@Tag("real-time")
@Tag("extended")
class MusterDowningTest {
    private static final String DOWNING =
            PlainNodes.ADOPTED + "pekko.cluster.downing-provider-class = \"" + MusterDowning.class.getName() + "\"\n";

    /**
     * The long stability period prevents downing for unreachability, so a removed member must have been proven dead.
     */
    private static final String PROOF_ONLY = "muster.downing.local.stable-after = 10 min\n";

    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void members_hold_leases_and_a_member_proven_dead_is_removed() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, DOWNING + PROOF_ONLY);
        ActorSystem first = cluster.get(0);
        NodeId dead = PlainNodes.nodeOf(cluster.get(2));
        nodes.await(() -> cluster.stream().allMatch(system -> leaseOf(system).isValid()));

        PlainNodes.kill(cluster.get(2));

        nodes.await(() -> PlainNodes.members(first).size() == 2
                && PlainNodes.members(cluster.get(1)).size() == 2);
        assertThat(PlainNodes.members(first))
                .noneMatch(member ->
                        MembershipView.toNodeId(member.uniqueAddress()).equals(dead));
        nodes.await(() -> leaseOf(first).isValid());
        assertThat(leaseOf(first).othersEnded()).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(cluster.subList(0, 2))
                .flatMap(system -> DowningExtension.get(system).decisions())
                .isNotEmpty()
                .allSatisfy(decision -> {
                    assertThat(decision.ground()).isEqualTo(Decision.Ground.CRASH);
                    assertThat(decision.victims()).containsExactly(dead);
                });
    }

    @Test
    void a_leaving_node_keeps_its_lease_until_it_is_removed() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(2, DOWNING + PROOF_ONLY);
        ActorSystem leaving = cluster.get(1);
        NodeLease lease = leaseOf(leaving);

        Cluster.get(leaving).leave(Cluster.get(leaving).selfAddress());

        PlainNodes.ended(leaving);
        assertThat(lease.isValid()).isFalse();
        assertThat(leaseOf(cluster.get(0)).othersEnded()).succeedsWithin(1, TimeUnit.MINUTES);
    }

    @Test
    @Tag("slow")
    void a_manually_downed_member_is_removed_as_soon_as_it_has_exited() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, DOWNING + PROOF_ONLY);
        ActorSystem first = cluster.get(0);

        Cluster.get(first).down(Cluster.get(cluster.get(2)).selfAddress());

        PlainNodes.ended(cluster.get(2));
        nodes.await(() -> PlainNodes.members(first).size() == 2);
        assertThat(leaseOf(first).othersEnded()).succeedsWithin(1, TimeUnit.MINUTES);
    }

    @Test
    @Tag("slow")
    void a_node_stops_when_its_downing_actor_fails() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, DOWNING + PROOF_ONLY);

        cluster.get(0)
                .actorSelection("/system/cluster/core/daemon/downingProvider")
                .tell(Kill.getInstance(), ActorRef.noSender());

        PlainNodes.ended(cluster.get(0));
    }

    @Test
    @Tag("slow")
    void in_a_dry_run_no_lease_is_needed_and_pekkos_resolver_decides() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(
                3, DOWNING + "muster.downing.dry-run = on\npekko.cluster.split-brain-resolver.stable-after = 600s\n");
        ActorSystem first = cluster.get(0);
        NodeId dead = PlainNodes.nodeOf(cluster.get(2));

        PlainNodes.kill(cluster.get(2));

        nodes.await(() -> PlainNodes.unreachable(first).contains(dead));
        assertThat(PlainNodes.members(first)).hasSize(3);
        assertThat(leaseOf(first).isValid()).isTrue();
    }

    @Test
    void in_a_dry_run_musters_decisions_do_not_mark_members_as_unavailable() {
        List<ActorSystem> cluster = nodes.startCluster(3, DOWNING + PROOF_ONLY + "muster.downing.dry-run = on\n");
        ActorSystem first = cluster.get(0);
        NodeId member = PlainNodes.nodeOf(cluster.get(2));

        DowningExtension.get(first).reportProcessExit(member);

        nodes.await(() -> !DowningExtension.get(first).decisions().isEmpty());
        assertThat(SwimAccess.find(first.eventStream()).orElseThrow().view().isDowned(member))
                .isFalse();
    }

    @Test
    void with_another_resolver_a_node_may_always_act() {
        ActorSystem system = nodes.start("");

        assertThat(leaseOf(system).isValid()).isTrue();
        assertThat(leaseOf(system).othersEnded()).isCompleted();
    }

    private static NodeLease leaseOf(ActorSystem system) {
        return NodeLease.of(Adapter.toTyped(system));
    }
}
