package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.lease.MusterDowning;
import dev.muster.membership.swim.PlainNodes;
import dev.muster.membership.wire.LaneCounters;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the paths that the leases of real nodes take. */
@Tag("real-time")
@Tag("extended")
class LeaseTransportTest {
    private static final String DOWNING =
            PlainNodes.ADOPTED + "pekko.cluster.downing-provider-class = \"" + MusterDowning.class.getName() + "\"\n";
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void members_renew_their_leases_in_datagrams_alone() {
        ActorSystem node = nodes.startCluster(2, DOWNING).get(0);

        nodes.await(() -> {
            long copies = count(node, LaneCounters::arteryFramesSent);
            long datagrams = count(node, LaneCounters::datagramsReceived);
            nodes.await(() -> count(node, LaneCounters::datagramsReceived) > datagrams + 6);
            return count(node, LaneCounters::arteryFramesSent) == copies && hasLease(node);
        });
    }

    @Test
    void a_node_whose_udp_port_is_taken_renews_over_artery() throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
            port = free.getLocalPort();
        }
        try (DatagramSocket taken = new DatagramSocket(port, LOOPBACK)) {
            List<ActorSystem> cluster = List.of(
                    nodes.start(DOWNING),
                    nodes.start(DOWNING + "pekko.remote.artery.canonical.port = " + taken.getLocalPort()));

            cluster.forEach(
                    node -> Cluster.get(node).join(Cluster.get(cluster.get(0)).selfAddress()));

            nodes.await(() -> cluster.stream().allMatch(LeaseTransportTest::hasLease));
            assertThat(cluster).allMatch(node -> count(node, LaneCounters::datagramsSent) == 0);
        }
    }

    @Test
    void a_datagram_without_a_valid_signature_is_dropped() throws Exception {
        ActorSystem node = nodes.startCluster(1, DOWNING).get(0);
        nodes.await(() -> hasLease(node));
        InetSocketAddress address =
                new InetSocketAddress(LOOPBACK, PlainNodes.nodeOf(node).port());

        try (DatagramSocket stranger = new DatagramSocket(0, LOOPBACK)) {
            for (int length : List.of(0, 5, 100, 5_000)) {
                stranger.send(new DatagramPacket(new byte[length], length, address));
            }
        }

        nodes.await(() -> count(node, LaneCounters::datagramsDropped) == 4);
        assertThat(count(node, LaneCounters::datagramsReceived) + count(node, LaneCounters::datagramsSent))
                .isZero();
    }

    @Test
    void no_datagram_bypasses_the_partitions_of_arterys_test_mode() {
        List<ActorSystem> cluster = nodes.startCluster(2, DOWNING + "pekko.remote.artery.advanced.test-mode = on\n");

        nodes.await(() ->
                cluster.stream().allMatch(node -> hasLease(node) && count(node, LaneCounters::arteryFramesSent) > 3));

        assertThat(cluster).allMatch(node -> count(node, LaneCounters::datagramsSent) == 0);
    }

    private static boolean hasLease(ActorSystem node) {
        return DowningExtension.get(node).mayAct();
    }

    private static long count(ActorSystem node, Function<LaneCounters, LongAdder> counter) {
        return counter.apply(LaneCounters.of(node)).sum();
    }
}
