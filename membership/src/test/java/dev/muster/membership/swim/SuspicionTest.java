package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SECOND;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.addressees;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.changes;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static dev.muster.membership.swim.SwimHarness.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a suspicion from its start to its refutation or timeout: SWIM section 4.2, Lifeguard section IV.B, and Muster's
 * additional rules.
 */
class SuspicionTest {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    private static SwimHarness without(SwimRule... rules) {
        return new SwimHarness(SwimSettings.lan(), EnumSet.complementOf(EnumSet.copyOf(List.of(rules))), 1, 0);
    }

    /** Returns the seconds until peer 2 becomes unreachable, rounded up to tenths. */
    private static double secondsToUnreachable(SwimHarness node) {
        long start = node.nowNanos;
        for (int tenth = 0; tenth < 1_000; tenth++) {
            if (node.belief(2).status() == Status.UNREACHABLE) {
                return Math.ceil((node.nowNanos - start) * 10.0 / SECOND) / 10;
            }
            node.run(Duration.ofMillis(100));
        }
        throw new AssertionError("never unreachable");
    }

    /**
     * The minimum is 4 s, the maximum is 24 s, and K = 3. The first suspecting node does not count as a confirmation.
     */
    @ParameterizedTest(name = "{0} suspecting nodes: {1} s")
    @CsvSource({"1, 24", "2, 14", "3, 8.2", "4, 4", "5, 4"})
    void each_confirmation_shortens_the_suspicion_timeout(int suspecting, double seconds) {
        node.among(3, 4, 5, 6, 7);
        node.answering.add(2);
        node.hear(3, alive(2));
        for (int other = 0; other < suspecting; other++) {
            node.hear(3 + other % 5, suspect(2, 0, 3 + other));
        }

        assertThat(secondsToUnreachable(node)).isEqualTo(seconds);
        assertThat(node.swim.count(SwimCounter.CONVICTIONS)).isEqualTo(1);
    }

    /** If n - 2 is less than K, no confirmations are expected and the minimum timeout applies from the start. */
    @ParameterizedTest(name = "{0} nodes: {1} s")
    @CsvSource({"3, 4", "4, 4", "5, 24"})
    void uses_the_minimum_timeout_if_too_few_members_can_confirm(int nodes, double seconds) {
        for (int number = 3; number <= nodes; number++) {
            node.among(number);
        }
        node.answering.add(2);
        node.hear(3, alive(2));

        node.hear(3, suspect(2, 0, 3));

        assertThat(secondsToUnreachable(node)).isEqualTo(seconds);
    }

    /** Each node starts its own timer when it first receives the suspicion. */
    @Test
    void a_confirmation_shortens_the_timer_without_restarting_it() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3));
        node.run(PERIOD.multipliedBy(10));

        node.hear(4, suspect(2, 0, 4));

        assertThat(secondsToUnreachable(node)).isEqualTo(4);
    }

    @Test
    void a_suspicion_at_a_higher_incarnation_restarts_the_timer() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3));
        node.run(PERIOD.multipliedBy(20));

        node.hear(4, suspect(2, 1, 4));

        assertThat(secondsToUnreachable(node)).isEqualTo(24);
    }

    @Test
    void a_suspect_that_refutes_in_time_never_becomes_unreachable() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3));
        node.run(PERIOD.multipliedBy(23));

        node.receive(node(2), 1, new SwimMessage.Gossip());
        node.run(PERIOD.multipliedBy(60));

        assertThat(node.belief(2)).isEqualTo(alive(2, 1));
        assertThat(node.swim.count(SwimCounter.CONVICTIONS)).isZero();
    }

    @Test
    void a_suspicion_timeout_is_published_and_gossiped_with_its_suspecting_nodes() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3, 4, 5, 6));

        List<SwimOutput> outputs = node.run(Duration.ofMillis(4_400));

        assertThat(changes(outputs))
                .containsExactly(new SwimOutput.MemberChanged(
                        Optional.of(suspect(2, 0, 3, 4, 5, 6)), unreachable(2, 0, 3, 4, 5, 6)));
        assertThat(sends(SwimMessage.Gossip.class, outputs))
                .flatExtracting(send -> send.packet().gossip())
                .contains(unreachable(2, 0, 3, 4, 5, 6));
    }

    /**
     * A refutation sets the incarnation to max(own, suspected) + 1. It reaches the suspecting node with the next packet
     * at the latest.
     */
    @ParameterizedTest(name = "own {0}, accused {1} => {2}")
    @CsvSource({"0, 0, 1", "3, 3, 4", "3, 9, 10", "3, 2, 3"})
    void a_refutation_exceeds_the_suspected_incarnation(long own, long accused, long refuted) {
        node.among(2, 3);
        if (own > 0) {
            node.hear(2, suspect(OWN, own - 1, 2));
        }
        assertThat(node.swim.incarnation()).isEqualTo(own);

        node.hear(3, suspect(OWN, accused, 3));

        assertThat(node.swim.incarnation()).isEqualTo(refuted);
    }

    @Test
    void a_refutation_is_gossiped_and_appears_in_every_packet_header() {
        node.among(2, 3);
        node.run(PERIOD.multipliedBy(2));

        node.hear(3, suspect(OWN, 0, 3));
        List<SwimOutput> outputs = node.run(Duration.ofMillis(400));

        assertThat(sends(outputs)).isNotEmpty().allMatch(send -> send.packet().incarnation() == 1);
        assertThat(sends(SwimMessage.Gossip.class, outputs))
                .flatExtracting(send -> send.packet().gossip())
                .contains(alive(OWN, 1));
    }

    @Test
    void without_the_refutation_rule_a_node_keeps_its_incarnation() {
        SwimHarness plain = without(SwimRule.REFUTATION).among(2, 3);

        plain.hear(3, suspect(OWN, 0, 3));

        assertThat(plain.swim.incarnation()).isZero();
    }

    /** One update can raise another node's incarnation by at most 2^20. */
    @Test
    void rejects_an_update_that_raises_an_incarnation_too_far_in_one_step() {
        node.among(2, 3);

        node.hear(3, alive(2, Swim.MAX_INCARNATION_JUMP + 1));
        node.receive(node(2), Swim.MAX_INCARNATION_JUMP + 1, new SwimMessage.Gossip());
        assertThat(node.belief(2)).isEqualTo(alive(2));
        assertThat(node.swim.count(SwimCounter.IMPLAUSIBLE_FACTS)).isEqualTo(2);

        node.hear(3, alive(2, Swim.MAX_INCARNATION_JUMP));
        assertThat(node.belief(2)).isEqualTo(alive(2, Swim.MAX_INCARNATION_JUMP));
    }

    @Test
    void a_node_overrides_any_incarnation_that_others_report_for_it() {
        node.among(2, 3);

        node.hear(3, suspect(OWN, 5 * Swim.MAX_INCARNATION_JUMP, 3));
        assertThat(node.swim.incarnation()).isEqualTo(5 * Swim.MAX_INCARNATION_JUMP + 1);

        node.hear(3, alive(OWN, 9 * Swim.MAX_INCARNATION_JUMP));
        assertThat(node.swim.incarnation()).isEqualTo(9 * Swim.MAX_INCARNATION_JUMP + 1);
    }

    @Test
    void a_node_driven_to_the_maximum_incarnation_is_expelled() {
        node.among(2, 3);

        List<SwimOutput> outputs = node.hear(3, suspect(OWN, Swim.MAX_INCARNATION, 3));

        assertThat(outputs).anyMatch(SwimOutput.Expelled.class::isInstance);
    }

    /** At most one echo is sent per peer and period. */
    @Test
    void a_suspect_that_has_not_refuted_is_sent_its_state_once_per_period() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 4, 3));

        List<SwimOutput> first = List.copyOf(node.receive(node(2), 4, new SwimMessage.Gossip()));
        List<SwimOutput> second = List.copyOf(node.receive(node(2), 4, new SwimMessage.Gossip()));
        node.run(PERIOD);
        List<SwimOutput> third = List.copyOf(node.receive(node(2), 4, new SwimMessage.Gossip()));

        assertThat(first)
                .containsExactly(new SwimOutput.Send(
                        node(2), new Packet(SELF, 0, new SwimMessage.Gossip(), List.of(suspect(2, 4, 3)))));
        assertThat(second).isEmpty();
        assertThat(third).isEqualTo(first);
        assertThat(node.swim.count(SwimCounter.ECHOES)).isGreaterThanOrEqualTo(2);
    }

    @Test
    void the_ack_to_a_suspect_carries_the_suspicion() {
        node.among(2, 3);
        node.hear(3, suspect(2, 4, 3));

        List<SwimOutput> outputs = node.receive(node(2), 4, new SwimMessage.Ping(9, SELF));

        assertThat(outputs).singleElement().satisfies(output -> {
            SwimOutput.Send send = (SwimOutput.Send) output;
            assertThat(send.packet().gossip()).contains(suspect(2, 4, 3)).doesNotHaveDuplicates();
            assertThat(message(SwimMessage.Ack.class, send).recipientStatus())
                    .contains(new RecipientStatus(Status.SUSPECT, 4));
        });
    }

    @Test
    void without_the_rule_there_is_no_echo() {
        SwimHarness plain = without(SwimRule.ECHO).among(2, 3);
        plain.hear(3, suspect(2, 4, 3));

        assertThat(plain.receive(node(2), 4, new SwimMessage.Gossip())).isEmpty();
    }

    /** An ack carries the status that its sender has stored for the prober. */
    @Test
    void a_node_refutes_a_suspicion_reported_in_an_ack() {
        node.among(2, 3);

        node.receive(
                2,
                new SwimMessage.Ack(
                        5, node(2), Optional.of(new RecipientStatus(Status.UNREACHABLE, 7)), node.swim.digest()));

        assertThat(node.swim.incarnation()).isEqualTo(8);
    }

    /** Suspicion timers advance only while packets arrive with gaps of at most two periods. */
    @Test
    void the_suspicion_timer_pauses_while_no_packets_arrive() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3, 4, 5, 6));
        node.answering.clear();

        node.run(PERIOD.multipliedBy(60));
        assertThat(node.belief(2).status()).isEqualTo(Status.SUSPECT);

        node.hear(3);
        node.answering.addAll(List.of(2, 3, 4, 5, 6));
        node.run(Duration.ofMillis(1_900));
        assertThat(node.belief(2).status()).isEqualTo(Status.SUSPECT);
        node.run(Duration.ofMillis(200));
        assertThat(node.belief(2).status()).isEqualTo(Status.UNREACHABLE);
    }

    @Test
    void the_suspicion_timer_pauses_while_this_node_is_stalled() {
        node.among(3, 4, 5, 6);
        node.answering.add(2);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3, 4, 5, 6));
        node.run(Duration.ofMillis(1_500));

        node.after(Duration.ofSeconds(30));

        assertThat(node.belief(2).status()).isEqualTo(Status.SUSPECT);
        assertThat(node.swim.count(SwimCounter.STALLS)).isEqualTo(1);
        assertThat(secondsToUnreachable(node)).isBetween(2.0, 3.0);
    }

    @Test
    void without_the_live_clock_the_suspicion_timer_never_pauses() {
        SwimHarness plain = without(SwimRule.LIVE_CLOCK).among(3, 4, 5, 6);
        plain.hear(3, alive(2));
        plain.hear(3, suspect(2, 0, 3, 4, 5, 6));

        plain.after(Duration.ofSeconds(30));

        assertThat(plain.belief(2).status()).isEqualTo(Status.UNREACHABLE);
    }

    /** A probe is void if at least three packets were expected after the ping and none arrived from any node. */
    @Test
    void a_probe_during_which_no_packet_arrived_is_void() {
        node.knowing(2, 3, 4, 5);

        node.run(PERIOD.multipliedBy(30));

        assertThat(node.swim.memberStates()).extracting(MemberState::status).containsOnly(Status.ALIVE);
        assertThat(node.swim.count(SwimCounter.PROBES_VOID)).isPositive();
        assertThat(node.swim.count(SwimCounter.PROBES_FAILED)).isZero();
    }

    @Test
    void a_probe_is_not_void_if_fewer_than_three_responses_were_expected() {
        node.knowing(2, 3);

        node.nextProbe();
        node.run(PERIOD);

        assertThat(node.swim.count(SwimCounter.PROBES_VOID)).isZero();
        assertThat(node.swim.count(SwimCounter.PROBES_FAILED)).isEqualTo(1);
    }

    @Test
    void a_probe_during_which_this_node_stalled_is_void() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();

        node.hear(ping.to().equals(node(2)) ? 3 : 2);
        node.after(Duration.ofSeconds(3));

        assertThat(node.swim.count(SwimCounter.PROBES_VOID)).isEqualTo(1);
        assertThat(node.swim.memberStates()).extracting(MemberState::status).containsOnly(Status.ALIVE);
    }

    @Test
    void without_void_probes_total_silence_causes_a_suspicion() {
        SwimHarness plain = without(SwimRule.VOID_PROBES).knowing(2, 3, 4, 5);

        plain.nextProbe();
        plain.run(PERIOD);

        assertThat(plain.swim.count(SwimCounter.PROBES_FAILED)).isEqualTo(1);
    }

    /** K + 1 live peers would be enough, but the node asks 2K. */
    @Test
    void a_failed_probe_asks_witnesses_that_do_not_suspect_the_target_yet() {
        node.among(3, 4, 5, 6, 7, 8, 9, 10);
        node.hear(3, alive(2));
        node.hear(3, suspect(2, 0, 3));
        node.run(PERIOD.multipliedBy(18));

        assertThat(node.belief(2).suspectingNodes().contains(OWN)).isTrue();
        List<SwimOutput.Send> asked = sends(SwimMessage.WitnessRequest.class, node.outputs);
        assertThat(asked).hasSize(6).allSatisfy(send -> {
            assertThat(send.packet().message()).isEqualTo(new SwimMessage.WitnessRequest(node(2), 0));
            assertThat(send.packet().gossip().get(0)).isEqualTo(suspect(2, 0, 1, 3));
            assertThat(send.packet().gossip()).doesNotHaveDuplicates();
        });
        assertThat(addressees(SwimMessage.WitnessRequest.class, node.outputs))
                .doesNotHaveDuplicates()
                .doesNotContain(node(2), node(3), SELF);
    }

    @Test
    void a_witness_probes_immediately_and_confirms_if_there_is_no_ack() {
        node.among(3, 4, 5, 6);
        node.hear(3, alive(2));
        List<SwimOutput> asked =
                List.copyOf(node.receive(3, new SwimMessage.WitnessRequest(node(2), 0), suspect(2, 0, 3)));

        assertThat(sends(SwimMessage.Ping.class, asked)).singleElement().satisfies(ping -> {
            assertThat(ping.to()).isEqualTo(node(2));
            assertThat(ping.packet().gossip().get(0)).isEqualTo(suspect(2, 0, 3));
        });
        node.hear(4);
        node.run(PERIOD);
        assertThat(node.belief(2)).isEqualTo(suspect(2, 0, 1, 3));
        assertThat(sends(SwimMessage.WitnessRequest.class, node.outputs))
                .as("a witness asks no more")
                .isEmpty();
        assertThat(node.swim.count(SwimCounter.WITNESSED)).isEqualTo(1);
    }

    @Test
    void a_witness_that_gets_an_ack_does_not_confirm() {
        node.among(2, 3, 4, 5, 6);
        List<SwimOutput> asked =
                List.copyOf(node.receive(3, new SwimMessage.WitnessRequest(node(2), 0), suspect(2, 0, 3)));
        SwimOutput.Send ping = sends(SwimMessage.Ping.class, asked).get(0);

        node.receive(2, node.ack(message(SwimMessage.Ping.class, ping).sequence(), node(2)));
        node.run(PERIOD.multipliedBy(3));

        assertThat(node.belief(2)).isEqualTo(suspect(2, 0, 3));
    }

    @Test
    void a_witness_that_received_no_packets_does_not_confirm() {
        node.knowing(2, 3, 4, 5, 6);
        node.receive(3, new SwimMessage.WitnessRequest(node(2), 0), suspect(2, 0, 3));

        node.run(PERIOD.multipliedBy(3));

        assertThat(node.belief(2)).isEqualTo(suspect(2, 0, 3));
    }

    /** There is at most one witness probe per target, and at most four run at once. */
    @Test
    void witness_probes_are_bounded() {
        node.among(2, 3, 4, 5, 6, 7, 8);
        for (int target = 3; target <= 8; target++) {
            node.receive(2, new SwimMessage.WitnessRequest(node(target), 0), suspect(target, 0, 2));
            node.receive(2, new SwimMessage.WitnessRequest(node(target), 0));
        }

        assertThat(addressees(SwimMessage.Ping.class, node.outputs))
                .containsExactly(node(3), node(4), node(5), node(6));
        assertThat(node.swim.count(SwimCounter.WITNESSED)).isEqualTo(Prober.MAX_WITNESS_PROBES);
        assertThat(node.swim.count(SwimCounter.WITNESSES_REFUSED)).isEqualTo(4);
    }

    @Test
    void ignores_witness_requests_that_are_stale_redundant_or_from_unknown_senders() {
        node.among(2, 3, 4, 5);
        node.hear(2, suspect(4, 0, OWN, 2));
        node.hear(2, suspect(5, 3, 2));
        node.forget();

        node.receive(2, new SwimMessage.WitnessRequest(node(3), 0));
        node.receive(2, new SwimMessage.WitnessRequest(node(4), 0));
        node.receive(2, new SwimMessage.WitnessRequest(node(5), 2));
        node.receive(2, new SwimMessage.WitnessRequest(node(77), 0));
        node.receive(88, new SwimMessage.WitnessRequest(node(5), 3));

        assertThat(sends(SwimMessage.Ping.class, node.outputs)).isEmpty();
    }
}
