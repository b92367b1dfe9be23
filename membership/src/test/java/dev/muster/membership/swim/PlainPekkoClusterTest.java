package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth.Liveness;
import dev.muster.membership.SwimMetrics;
import dev.muster.membership.swim.SwimFailureDetector.SwimAccess;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.wire.ControlTransport;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a plain Pekko application that only configures the SWIM failure detector. */
@Tag("real-time")
@Tag("extended")
class PlainPekkoClusterTest {
    /**
     * Tolerates a minute of missing Pekko heartbeats, so that any unreachable member must have been detected by SWIM.
     */
    private static final String DEAF_HEARTBEATS = "pekko.cluster.failure-detector.acceptable-heartbeat-pause = 60s\n";

    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void swim_marks_a_crashed_node_unreachable_and_the_others_stay_reachable() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, PlainNodes.ADOPTED + DEAF_HEARTBEATS);
        ActorSystem first = cluster.get(0);
        ActorSystem second = cluster.get(1);
        NodeId dead = PlainNodes.nodeOf(cluster.get(2));
        List<SwimOutput> seen = new CopyOnWriteArrayList<>();
        SwimExtension.get(first).addListener(seen::add);

        PlainNodes.kill(cluster.get(2));

        nodes.await(() -> PlainNodes.unreachable(first).equals(List.of(dead))
                && PlainNodes.unreachable(second).equals(List.of(dead)));
        assertThat(statusesOf(dead, seen))
                .as("the suspicion may be another node's")
                .containsSubsequence(Status.ALIVE, Status.UNREACHABLE);
        nodes.await(() -> liveness(first, dead) == Liveness.UNREACHABLE);
        nodes.await(() -> liveness(first, PlainNodes.nodeOf(second)) == Liveness.ALIVE);

        Cluster.get(first).down(Cluster.get(cluster.get(2)).selfAddress());

        nodes.await(() -> PlainNodes.members(second).size() == 2
                && health(first).find(dead).isEmpty()
                && health(second).find(dead).isEmpty());
        assertThat(statusesOf(dead, seen)).endsWith(Status.REMOVED);
    }

    @Test
    void a_node_that_leaves_gracefully_gets_the_status_left() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(
                3, PlainNodes.ADOPTED + DEAF_HEARTBEATS + "muster.swim.local.suspicion.least = 60s\n");
        ActorSystem first = cluster.get(0);
        NodeId gone = PlainNodes.nodeOf(cluster.get(2));
        List<SwimOutput> seen = new CopyOnWriteArrayList<>();
        SwimExtension.get(first).addListener(seen::add);

        Cluster.get(cluster.get(2)).leave(Cluster.get(cluster.get(2)).selfAddress());

        PlainNodes.ended(cluster.get(2));
        nodes.await(() -> PlainNodes.members(first).size() == 2
                && health(first).find(gone).isEmpty());
        assertThat(statusesOf(gone, seen)).endsWith(Status.LEFT).doesNotContain(Status.UNREACHABLE, Status.REMOVED);
    }

    @Test
    void a_node_that_is_reported_as_removed_stops() throws Exception {
        ActorSystem system = nodes.startCluster(1, PlainNodes.ADOPTED).get(0);
        NodeId self = PlainNodes.nodeOf(system);
        NodeId other = new NodeId("127.0.0.1", self.port() == 1 ? 2 : 1, 77);
        MemberState expelled = MemberState.alive(self, system.startTime()).withFinalStatus(Status.REMOVED);
        byte[] frame = new PacketCodec("plain")
                .encode(new Packet(other, 0, new SwimMessage.Gossip(), List.of(MemberState.alive(other, 1), expelled)));

        new ControlTransport((ExtendedActorSystem) system, "muster-swim").send(self, frame);

        PlainNodes.ended(system);
        assertThat(Cluster.get(system).isTerminated()).isTrue();
    }

    @Test
    void a_node_stops_when_its_swim_actor_fails() throws Exception {
        ActorSystem system = nodes.startCluster(1, PlainNodes.ADOPTED).get(0);

        SwimExtension.get(system).addListener(output -> {
            throw new AssertionError("planted");
        });

        PlainNodes.ended(system);
        assertThat(Cluster.get(system).isTerminated()).isTrue();
    }

    @Test
    void swim_does_not_run_unless_its_failure_detector_is_configured() {
        ActorSystem system = nodes.start("");

        SwimExtension swim = SwimExtension.get(system);

        assertThat(swim.self()).isEmpty();
        assertThat(swim.health()).isEqualTo(MembershipHealth.UNKNOWN);
        assertThat(swim.metrics()).isEqualTo(SwimMetrics.NONE);
        assertThat(SwimAccess.find(system.eventStream())).isEmpty();
    }

    @Test
    void frames_from_another_cluster_name_are_dropped_and_counted() {
        ActorSystem red = nodes.start(PlainNodes.ADOPTED + "muster.cluster-name = red");
        ActorSystem blue = nodes.start(PlainNodes.ADOPTED + "muster.cluster-name = blue");

        SwimExtension.get(red).setContactPoints(List.of(PlainNodes.nodeOf(blue).contactPoint()));

        nodes.await(() -> SwimExtension.get(blue).metrics().count("frames-dropped-other-cluster") > 0);
        assertThat(health(blue).peers()).isEmpty();
    }

    @Test
    void nodes_find_each_other_through_contact_points_without_a_cluster() {
        ActorSystem one = nodes.start(PlainNodes.ADOPTED);
        ActorSystem two = nodes.start(PlainNodes.ADOPTED);

        SwimExtension.get(one).setContactPoints(List.of(PlainNodes.nodeOf(two).contactPoint()));

        nodes.await(() -> health(one).find(PlainNodes.nodeOf(two)).isPresent()
                && health(two).find(PlainNodes.nodeOf(one)).isPresent());
        assertThat(PlainNodes.members(one)).isEmpty();
    }

    private static MembershipHealth health(ActorSystem system) {
        return SwimExtension.get(system).health();
    }

    private static Liveness liveness(ActorSystem system, NodeId node) {
        return health(system).find(node).orElseThrow().liveness();
    }

    private static List<Status> statusesOf(NodeId node, List<SwimOutput> seen) {
        return seen.stream()
                .filter(SwimOutput.MemberChanged.class::isInstance)
                .map(output -> ((SwimOutput.MemberChanged) output).after())
                .filter(memberState -> memberState.node().equals(node))
                .map(MemberState::status)
                .toList();
    }
}
