package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.addressees;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static dev.muster.membership.swim.SwimHarness.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests how SWIM locates nodes that are not in its table: contact points, cluster members, and unknown nodes mentioned
 * in gossip.
 */
class PeerLocatorTest {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    private static ContactPoint point(int number) {
        return node(number).contactPoint();
    }

    private List<SwimOutput> seek(int... numbers) {
        return node.swim.setContactPoints(
                node.nowNanos,
                IntStream.of(numbers).mapToObj(PeerLocatorTest::point).toList());
    }

    /** Returns the number of pings sent to the contact point {@code number} without a specific uid. */
    private long pingsOf(int number) {
        return sends(SwimMessage.Ping.class, node.outputs).stream()
                .filter(send -> send.to().equals(point(number).anyRun()))
                .count();
    }

    @Test
    void pings_a_contact_point_with_own_state_each_period_until_a_node_is_known_there() {
        seek(2);
        assertThat(node.swim.nextTickNanos()).isEqualTo(node.nowNanos);
        node.run(PERIOD.multipliedBy(3));

        assertThat(pingsOf(2)).isEqualTo(4);
        SwimOutput.Send ping = sends(SwimMessage.Ping.class, node.outputs).get(0);
        assertThat(ping.packet().gossip()).containsExactly(alive(OWN));

        node.hear(2, alive(2));
        node.forget();
        node.answering.add(2);
        node.run(PERIOD.multipliedBy(5));
        assertThat(pingsOf(2)).isZero();
    }

    @Test
    void an_ack_from_a_contact_point_starts_an_exchange_and_sends_own_state_if_needed() {
        seek(2);
        node.run(Duration.ZERO);
        long sequence =
                message(SwimMessage.Ping.class, sends(node.outputs).get(0)).sequence();

        List<SwimOutput> outputs =
                node.receive(2, new SwimMessage.Ack(sequence, node(2), Optional.empty(), 0), alive(2));

        assertThat(outputs).hasSize(3);
        assertThat(outputs.get(0)).isEqualTo(new SwimOutput.MemberChanged(Optional.empty(), alive(2)));
        assertThat(outputs.get(1))
                .isEqualTo(new SwimOutput.Send(
                        node(2), new Packet(SELF, 0, new SwimMessage.Gossip(), List.of(alive(OWN)))));
        assertThat(addressees(SwimMessage.BucketChecksums.class, outputs)).containsExactly(node(2));
    }

    @Test
    void pings_a_contact_point_again_once_its_node_is_unreachable_or_removed() {
        node.among(2, 3, 4);
        seek(2, 3);
        node.run(PERIOD.multipliedBy(3));
        assertThat(pingsOf(2) + pingsOf(3)).isZero();

        node.hear(4, unreachable(2, 0, 4), alive(3).withFinalStatus(Status.REMOVED));
        node.run(PERIOD.multipliedBy(3));

        assertThat(pingsOf(2)).isBetween(3L, 4L);
        assertThat(pingsOf(3)).isBetween(3L, 4L);
    }

    @Test
    void pings_a_contact_point_every_ten_seconds_once_its_node_has_been_gone_for_a_minute() {
        node.among(3, 4);
        seek(2, 3);
        node.run(PERIOD.multipliedBy(3));
        node.hear(4, alive(3).withFinalStatus(Status.REMOVED));
        node.run(Duration.ofMinutes(1));
        node.forget();

        node.run(Duration.ofSeconds(100));

        assertThat(pingsOf(3)).isBetween(9L, 10L);
        assertThat(pingsOf(2))
                .as("pings of an address that never had a node")
                .isEqualTo(Duration.ofSeconds(100).dividedBy(PERIOD));
    }

    @Test
    void ignores_its_own_address_as_a_contact_point() {
        seek(OWN);
        node.run(PERIOD.multipliedBy(3));

        assertThat(sends(SwimMessage.Ping.class, node.outputs)).isEmpty();
    }

    @Test
    void new_contact_points_replace_the_old() {
        seek(2);
        seek(3);
        node.run(PERIOD);

        assertThat(pingsOf(2)).isZero();
        assertThat(pingsOf(3)).isEqualTo(2);
    }

    @Test
    void pings_at_most_eight_contact_points_per_period_in_rotation() {
        seek(IntStream.range(2, 42).toArray());
        node.run(Duration.ZERO);
        assertThat(sends(SwimMessage.Ping.class, node.outputs)).hasSize(8);

        node.run(PERIOD.multipliedBy(4));

        assertThat(new TreeSet<>(addressees(SwimMessage.Ping.class, node.outputs)))
                .hasSize(40);
    }

    @Test
    void ignores_contact_points_beyond_the_limit() {
        seek(IntStream.range(2, 402).toArray());

        node.run(PERIOD.multipliedBy(60));

        assertThat(new TreeSet<>(addressees(SwimMessage.Ping.class, node.outputs)))
                .hasSize(PeerLocator.MAX_ENTRIES);
    }

    @Test
    void pings_a_cluster_member_until_it_is_in_the_member_table() {
        node.keep(node.swim.addClusterMember(node.nowNanos, node(2)));
        node.run(PERIOD.multipliedBy(2));
        assertThat(addressees(SwimMessage.Ping.class, node.outputs)).containsExactly(node(2), node(2));
        node.run(PERIOD.multipliedBy(200));
        assertThat(addressees(SwimMessage.Ping.class, node.outputs))
                .as("ever more rarely")
                .hasSizeBetween(8, 12);

        node.hear(2, alive(2));
        node.answering.add(2);
        node.forget();
        node.run(PERIOD.multipliedBy(4));
        assertThat(sends(SwimMessage.Ping.class, node.outputs))
                .as("its own probes only")
                .hasSizeBetween(4, 5);
    }

    @Test
    void does_not_ping_a_known_node_a_removed_node_or_itself() {
        node.among(2, 3);
        node.swim.remove(node.nowNanos, node(3));

        node.swim.addClusterMember(node.nowNanos, node(2));
        node.swim.addClusterMember(node.nowNanos, node(3));
        node.swim.addClusterMember(node.nowNanos, SELF);
        node.run(PERIOD.multipliedBy(5));

        assertThat(new TreeSet<>(addressees(SwimMessage.Ping.class, node.outputs)))
                .containsExactly(node(2));
    }

    @Test
    void stops_pinging_a_removed_member() {
        node.swim.addClusterMember(node.nowNanos, node(2));
        node.swim.remove(node.nowNanos, node(2));

        node.run(PERIOD.multipliedBy(3));

        assertThat(sends(SwimMessage.Ping.class, node.outputs)).isEmpty();
    }

    /** Gossip can mention dead nodes, which never answer and must not use up the ping budget. */
    @Test
    void silent_unknown_nodes_do_not_starve_contact_points_or_other_unknown_nodes() {
        node.among(2, 3);
        for (int stranger = 100; stranger < 130; stranger++) {
            node.hear(2, suspect(stranger, 0, 3));
        }
        seek(50);

        node.run(PERIOD.multipliedBy(10));

        TreeSet<NodeId> pinged = new TreeSet<>(addressees(SwimMessage.Ping.class, node.outputs));
        assertThat(pingsOf(50)).isGreaterThanOrEqualTo(10);
        assertThat(pinged).hasSizeGreaterThanOrEqualTo(22 + 3);
    }
}
