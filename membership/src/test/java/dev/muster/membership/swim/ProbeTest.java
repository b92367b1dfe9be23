package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.MILLISECOND;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.addressees;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.only;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import dev.muster.membership.swim.SwimOutput.Link;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests direct and indirect probing: SWIM sections 3.1 and 4.3, and Lifeguard sections IV.A (nacks) and IV.C (buddy
 * system).
 */
class ProbeTest {
    private static final Duration TIMEOUT = Duration.ofMillis(500);
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    private static long sequenceOf(SwimOutput.Send ping) {
        return message(SwimMessage.Ping.class, ping).sequence();
    }

    private List<SwimOutput> ack(int from, SwimOutput.Send ping, NodeId subject) {
        return node.receive(from, node.ack(sequenceOf(ping), subject));
    }

    @Test
    void one_node_is_pinged_in_each_period_and_each_once_a_round() {
        node.among(2, 3, 4, 5);

        List<NodeId> pinged = sends(SwimMessage.Ping.class, node.run(Duration.ofSeconds(40))).stream()
                .map(SwimOutput.Send::to)
                .toList();

        assertThat(pinged).hasSizeBetween(40, 41);
        for (int round = 0; round < 9; round++) {
            assertThat(pinged.subList(4 * round, 4 * round + 4)).doesNotHaveDuplicates();
        }
        assertThat(node.swim.count(SwimCounter.PROBES)).isEqualTo(pinged.size());
        assertThat(node.swim.count(SwimCounter.PROBES_ANSWERED)).isEqualTo(pinged.size());
    }

    @Test
    void an_ack_contains_the_status_of_the_ping_sender() {
        node.knowing(2);
        node.run(Duration.ofMillis(1));
        node.hear(2, suspect(2, 0, 3));

        List<SwimOutput.Send> acks = sends(SwimMessage.Ack.class, node.receive(2, new SwimMessage.Ping(77, SELF)));

        assertThat(acks).singleElement().satisfies(send -> {
            SwimMessage.Ack ack = message(SwimMessage.Ack.class, send);
            assertThat(send.to()).isEqualTo(node(2));
            assertThat(ack.sequence()).isEqualTo(77);
            assertThat(ack.subject()).isEqualTo(SELF);
            assertThat(ack.recipientStatus()).contains(new RecipientStatus(Status.SUSPECT, 0));
            assertThat(ack.digest()).isEqualTo(node.swim.digest());
        });
    }

    /** The ping-req goes to k = 3 alive members other than the target and this node. */
    @Test
    void asks_three_helpers_for_indirect_probes_after_the_probe_timeout() {
        node.knowing(2, 3, 4, 5, 6);
        node.hear(3, suspect(6, 0, 3));
        node.run(Duration.ofMillis(1));
        SwimOutput.Send ping = node.nextProbe();
        node.forget();

        node.run(TIMEOUT.minusNanos(1));
        assertThat(sends(SwimMessage.IndirectPing.class, node.outputs)).isEmpty();
        node.run(Duration.ofNanos(1));

        List<NodeId> helpers = addressees(SwimMessage.IndirectPing.class, node.outputs);
        assertThat(helpers).hasSize(3).doesNotHaveDuplicates().doesNotContain(SELF, ping.to(), node(6));
        assertThat(sends(SwimMessage.IndirectPing.class, node.outputs))
                .allSatisfy(send -> assertThat(send.packet().message())
                        .isEqualTo(new SwimMessage.IndirectPing(sequenceOf(ping), ping.to())));
    }

    @Test
    void an_answered_probe_asks_no_helper() {
        node.knowing(2, 3, 4, 5);
        SwimOutput.Send ping = node.nextProbe();
        ack((int) ping.to().uid(), ping, ping.to());
        node.forget();

        node.run(PERIOD.minusMillis(1));

        assertThat(sends(SwimMessage.IndirectPing.class, node.outputs)).isEmpty();
        assertThat(node.swim.count(SwimCounter.PROBES_ANSWERED)).isEqualTo(1);
    }

    @Test
    void ignores_an_ack_with_the_wrong_sequence_or_from_the_wrong_node() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        int target = (int) ping.to().uid();
        int other = 5 - target;

        node.receive(target, node.ack(sequenceOf(ping) + 1, ping.to()));
        node.receive(other, node.ack(sequenceOf(ping), ping.to()));
        node.receive(other, node.ack(sequenceOf(ping), node(other)));

        assertThat(node.swim.count(SwimCounter.PROBES_ANSWERED)).isZero();
        node.run(PERIOD);
        assertThat(node.belief(target).status()).isEqualTo(Status.SUSPECT);
    }

    @Test
    void an_indirect_ack_prevents_suspicion() {
        node.knowing(2, 3, 4);
        SwimOutput.Send ping = node.nextProbe();
        node.run(TIMEOUT);
        NodeId helper = addressees(SwimMessage.IndirectPing.class, node.outputs).get(0);

        ack((int) helper.uid(), ping, ping.to());
        node.run(TIMEOUT);

        assertThat(node.swim.count(SwimCounter.PROBES_ANSWERED_INDIRECTLY)).isEqualTo(1);
        assertThat(node.belief((int) ping.to().uid()))
                .isEqualTo(alive((int) ping.to().uid()));
    }

    @Test
    void a_failed_probe_suspects_the_target_at_the_probed_incarnation() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        int target = (int) ping.to().uid();
        node.forget();

        node.hear(5 - target);
        List<SwimOutput> outputs = node.run(PERIOD);

        assertThat(only(SwimOutput.MemberChanged.class, outputs))
                .containsExactly(new SwimOutput.MemberChanged(Optional.of(alive(target)), suspect(target, 0, 1)));
        assertThat(node.swim.count(SwimCounter.PROBES_FAILED)).isEqualTo(1);
    }

    @Test
    void a_target_that_raised_its_incarnation_during_the_probe_is_not_suspected() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        int target = (int) ping.to().uid();

        node.hear(5 - target, alive(target, 1));
        node.run(PERIOD);

        assertThat(node.belief(target)).isEqualTo(alive(target, 1));
    }

    /** Two consecutive probes are required, so that one lost packet does not mark a link as down. */
    @Test
    void a_link_goes_down_after_two_indirect_only_acks_and_up_after_a_direct_ack() {
        node.knowing(2, 3, 4);
        SwimOutput.Send first = node.nextProbe();
        finishThroughHelper(first);
        assertThat(only(SwimOutput.LinkChanged.class, node.outputs)).isEmpty();

        SwimOutput.Send again = node.nextProbe();
        assertThat(again.to()).isEqualTo(first.to());
        finishThroughHelper(again);
        node.run(Duration.ofNanos(1));

        assertThat(only(SwimOutput.LinkChanged.class, node.outputs))
                .containsExactly(new SwimOutput.LinkChanged(first.to(), Link.DOWN));
        assertThat(node.swim.link(first.to())).isEqualTo(Link.DOWN);

        node.forget();
        node.answering.addAll(List.of(2, 3, 4));
        node.run(PERIOD.multipliedBy(6));

        assertThat(only(SwimOutput.LinkChanged.class, node.outputs))
                .containsExactly(new SwimOutput.LinkChanged(first.to(), Link.UP));
    }

    private void finishThroughHelper(SwimOutput.Send ping) {
        node.run(TIMEOUT);
        SwimOutput.Send request = sends(SwimMessage.IndirectPing.class, node.outputs).stream()
                .filter(send -> message(SwimMessage.IndirectPing.class, send).sequence() == sequenceOf(ping))
                .findFirst()
                .orElseThrow();
        ack((int) request.to().uid(), ping, ping.to());
        node.nowNanos += TIMEOUT.toNanos() - 1;
    }

    /** The helper pings with its own sequence number and forwards the ack with the requester's. */
    @Test
    void a_helper_pings_the_target_and_forwards_the_ack() {
        node.knowing(2, 3);
        SwimOutput.Send ping = relayed(2, 99, node(3));
        assertThat(sequenceOf(ping)).isNotEqualTo(99);
        assertThat(message(SwimMessage.Ping.class, ping).target()).isEqualTo(node(3));

        List<SwimOutput> outputs = ack(3, ping, node(3));

        assertThat(outputs).singleElement().satisfies(output -> {
            SwimOutput.Send send = (SwimOutput.Send) output;
            SwimMessage.Ack ack = message(SwimMessage.Ack.class, send);
            assertThat(send.to()).isEqualTo(node(2));
            assertThat(ack.sequence()).isEqualTo(99);
            assertThat(ack.subject()).isEqualTo(node(3));
        });
    }

    private SwimOutput.Send relayed(int asker, long sequence, NodeId target) {
        List<SwimOutput> outputs = node.receive(asker, new SwimMessage.IndirectPing(sequence, target));
        return sends(SwimMessage.Ping.class, outputs).get(0);
    }

    /** The timing follows Lifeguard section IV.A. */
    @Test
    void a_helper_sends_a_nack_at_80_percent_of_the_timeout() {
        node.knowing(2, 3);
        relayed(2, 99, node(3));
        node.forget();

        node.run(Duration.ofMillis(400).minusNanos(1));
        assertThat(sends(SwimMessage.Nack.class, node.outputs)).isEmpty();
        node.run(Duration.ofNanos(1));

        assertThat(sends(SwimMessage.Nack.class, node.outputs)).singleElement().satisfies(send -> {
            assertThat(send.to()).isEqualTo(node(2));
            assertThat(send.packet().message()).isEqualTo(new SwimMessage.Nack(99));
        });
        node.run(PERIOD.multipliedBy(3));
        assertThat(sends(SwimMessage.Nack.class, node.outputs)).hasSize(1);
    }

    /** This follows Lifeguard section IV.A, whereas memberlist drops the ack handler when it sends the nack. */
    @Test
    void an_ack_after_the_nack_is_still_forwarded_once() {
        node.knowing(2, 3);
        SwimOutput.Send ping = relayed(2, 99, node(3));
        node.run(Duration.ofMillis(450));
        node.forget();

        ack(3, ping, node(3));
        ack(3, ping, node(3));

        assertThat(addressees(SwimMessage.Ack.class, node.outputs)).containsExactly(node(2));
    }

    @Test
    void ignores_indirect_ping_requests_from_unknown_senders() {
        node.knowing(2, 3);

        List<SwimOutput> outputs = node.receive(9, new SwimMessage.IndirectPing(99, node(3)));

        assertThat(outputs).isEmpty();
    }

    @Test
    void limits_the_number_of_indirect_probes_in_flight() {
        node.knowing(2, 3);
        for (int request = 0; request < IndirectProber.MAX_IN_FLIGHT; request++) {
            relayed(2, request, node(3));
        }

        assertThat(node.receive(2, new SwimMessage.IndirectPing(9_999, node(3))))
                .isEmpty();
        assertThat(node.swim.count(SwimCounter.RELAYS_REFUSED)).isEqualTo(1);

        node.answering.addAll(List.of(2, 3));
        node.run(PERIOD.multipliedBy(3));
        assertThat(sends(SwimMessage.Ping.class, node.receive(2, new SwimMessage.IndirectPing(9_999, node(3)))))
                .hasSize(1);
    }

    /** Lifeguard section IV.C, the buddy system. */
    @Test
    void a_ping_to_a_suspect_carries_the_suspicion_first() {
        node.knowing(2, 3, 4);
        node.run(Duration.ofMillis(1));
        node.hear(3, suspect(2, 0, 3));
        while (true) {
            SwimOutput.Send ping = node.nextProbe();
            if (ping.to().equals(node(2))) {
                assertThat(ping.packet().gossip().get(0).status()).isEqualTo(Status.SUSPECT);
                assertThat(ping.packet().gossip().get(0).node()).isEqualTo(node(2));
                assertThat(ping.packet().gossip()).doesNotHaveDuplicates();
                return;
            }
            node.receive((int) ping.to().uid(), node.ack(sequenceOf(ping), ping.to()));
        }
    }

    @Test
    void an_unreachable_node_is_probed_in_every_eighth_round() {
        node.among(2, 3, 4, 5);
        node.hear(3, SwimHarness.unreachable(2, 0, 3));
        TreeMap<NodeId, Integer> probes = new TreeMap<>();

        sends(SwimMessage.Ping.class, node.run(PERIOD.multipliedBy(8 * 3 * 5)))
                .forEach(ping -> probes.merge(ping.to(), 1, Integer::sum));

        assertThat(probes.get(node(2))).isBetween(3, 6);
        assertThat(probes.get(node(3))).isBetween(36, 42);
    }

    @Test
    void unreachable_nodes_are_probed_every_round_if_no_member_is_reachable() {
        node.knowing(2);
        node.hear(2, SwimHarness.unreachable(2, 0, 3));

        assertThat(sends(SwimMessage.Ping.class, node.run(PERIOD.multipliedBy(10))))
                .hasSizeBetween(9, 11);
    }

    @Test
    void the_probe_timeout_follows_round_trip_times_down_to_the_minimum() {
        node.knowing(2, 3, 4);
        for (int probe = 0; probe < 60; probe++) {
            SwimOutput.Send ping = node.nextProbe();
            node.nowNanos += 4 * MILLISECOND;
            ack((int) ping.to().uid(), ping, ping.to());
        }
        assertThat(node.swim.roundTripP99(node(2)))
                .hasValueSatisfying(
                        roundTrip -> assertThat(roundTrip).isBetween(Duration.ofMillis(4), Duration.ofMillis(5)));
        node.nextProbe();
        node.forget();

        node.run(Duration.ofMillis(50).minusNanos(1));
        assertThat(sends(SwimMessage.IndirectPing.class, node.outputs)).isEmpty();
        node.run(Duration.ofNanos(1));
        assertThat(sends(SwimMessage.IndirectPing.class, node.outputs)).hasSize(2);
    }

    @Test
    void the_suspicion_level_grows_with_silence_and_any_packet_resets_it() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        List<Double> levels = new ArrayList<>();
        for (int second = 0; second < 4; second++) {
            levels.add(node.swim.suspicionLevel(node.nowNanos + second * SwimHarness.SECOND, ping.to()));
        }

        assertThat(levels).isSorted();
        assertThat(levels.get(3)).isPositive().isLessThan(4);

        node.receive((int) ping.to().uid(), new SwimMessage.Gossip());
        assertThat(node.swim.suspicionLevel(node.nowNanos, ping.to())).isZero();
        assertThat(node.swim.suspicionLevel(node.nowNanos, node(9))).isZero();
        assertThat(node.swim.roundTripP99(node(9))).isEmpty();
    }
}
