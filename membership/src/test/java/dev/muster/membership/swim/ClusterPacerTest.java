package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.ControlFrame;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterMessage;
import org.apache.pekko.remote.artery.RemoteInstrument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class ClusterPacerTest {
    /** Pekko's own timers never fire during a test, so that all progress is due to the pacer's ticks of 100 ms. */
    private static final String PACED = PlainNodes.ADOPTED + """
            pekko.remote.artery.advanced.inject-handshake-interval = 1000s
            pekko.remote.artery.advanced.instruments = ["dev.muster.membership.swim.ClusterPacerTest$TrafficCounter"]
            pekko.cluster {
              gossip-interval = 1000s
              leader-actions-interval = 1000s
              unreachable-nodes-reaper-interval = 1000s
              allow-weakly-up-members = off
              failure-detector { heartbeat-interval = 1000s, muster-slowdown = 10000 }
            }
            """;

    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void a_large_cluster_forms_and_finds_all_of_many_crashed_members_with_one_monitor_each() throws Exception {
        List<ActorSystem> cluster =
                nodes.startCluster(10, PACED + "pekko.cluster.failure-detector.monitored-by-nr-of-members = 1");
        List<ActorSystem> crashed = cluster.subList(6, 10);
        List<NodeId> ids = crashed.stream().map(PlainNodes::nodeOf).toList();

        for (ActorSystem system : crashed) {
            PlainNodes.kill(system);
        }

        nodes.await(() -> cluster.subList(0, 6).stream()
                .allMatch(survivor -> PlainNodes.unreachable(survivor).containsAll(ids)));
    }

    @Test
    void a_resting_cluster_detects_and_removes_a_crashed_member() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(3, PACED);
        NodeId crashed = PlainNodes.nodeOf(cluster.get(2));
        awaitRest();

        PlainNodes.kill(cluster.get(2));

        nodes.await(() -> PlainNodes.unreachable(cluster.get(0)).contains(crashed));
        Cluster.get(cluster.get(0)).down(Cluster.get(cluster.get(2)).selfAddress());
        nodes.await(() -> PlainNodes.members(cluster.get(1)).size() == 2);
    }

    @Test
    void a_restarted_process_that_contacts_nobody_is_found_at_its_address() throws Exception {
        List<ActorSystem> cluster = nodes.startCluster(2, PACED);
        NodeId survivor = PlainNodes.nodeOf(cluster.get(0));
        NodeId crashed = PlainNodes.nodeOf(cluster.get(1));
        SwimExtension.get(cluster.get(0)).setContactPoints(List.of(crashed.contactPoint()));
        PlainNodes.kill(cluster.get(1));

        ActorSystem restarted = nodes.start(PACED + "pekko.remote.artery.canonical.port = " + crashed.port());

        nodes.await(() -> SwimExtension.get(restarted).health().find(survivor).isPresent());
        assertThat(PlainNodes.nodeOf(restarted)).isNotEqualTo(crashed);
    }

    @Test
    void an_actor_system_outside_the_cluster_is_reached_again_after_its_restart() throws Exception {
        ActorSystem member = nodes.startCluster(1, PACED).get(0);
        ActorSystem outsider = nodes.start("");
        int port = PlainNodes.nodeOf(outsider).port();
        BooleanSupplier isReached = () -> member.actorSelection("pekko://plain@127.0.0.1:" + port + "/user")
                .resolveOne(Duration.ofMillis(300))
                .handle((actor, failure) -> failure == null)
                .toCompletableFuture()
                .join();
        nodes.await(isReached);

        PlainNodes.kill(outsider);
        nodes.start("pekko.remote.artery.canonical.port = " + port);

        nodes.await(isReached);
    }

    /** Waits until SWIM has sent 60 frames, which takes about two seconds, and Pekko Cluster none in between. */
    private void awaitRest() {
        TrafficCounter.SWIM_FRAMES_IN_A_ROW.set(0);
        nodes.await(() -> TrafficCounter.SWIM_FRAMES_IN_A_ROW.get() >= 60);
    }

    public static final class TrafficCounter extends RemoteInstrument {
        static final AtomicInteger SWIM_FRAMES_IN_A_ROW = new AtomicInteger();

        @Override
        public byte identifier() {
            return 9;
        }

        @Override
        public void remoteMessageSent(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
            if (message instanceof ActorSelectionMessage selected) {
                if (selected.msg() instanceof ControlFrame) {
                    SWIM_FRAMES_IN_A_ROW.incrementAndGet();
                } else if (selected.msg() instanceof ClusterMessage) {
                    SWIM_FRAMES_IN_A_ROW.set(0);
                }
            }
        }

        @Override
        public void remoteWriteMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

        @Override
        public void remoteReadMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

        @Override
        public void remoteMessageReceived(ActorRef recipient, Object message, ActorRef sender, int size, long time) {}
    }
}
