package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.addressees;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests each event that changes the local health multiplier (Lifeguard section IV.A). Muster departs from the paper in
 * two ways: a failed probe costs at most two in total, including its missed nacks, and the silence of a node that
 * others also suspect costs nothing ({@link SwimRule#SHARED_BLAME}).
 */
class LifeguardCountersTest {
    private static final Duration TIMEOUT = Duration.ofMillis(500);
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    /** Worsens local health by making this node refute {@code times} suspicions. */
    private void worsen(int times) {
        for (int time = 0; time < times; time++) {
            node.hear(3, suspect(OWN, node.swim.incarnation(), 3));
        }
        assertThat(node.swim.localHealth()).isEqualTo(times);
    }

    private long sequenceOf(SwimOutput.Send ping) {
        return message(SwimMessage.Ping.class, ping).sequence();
    }

    /** Runs an unanswered probe until the indirect probes are requested, and returns the direct ping. */
    private SwimOutput.Send probeUntilHelpersAreAsked() {
        SwimOutput.Send ping = node.nextProbe();
        node.forget();
        node.run(TIMEOUT);
        return ping;
    }

    private List<NodeId> helpers() {
        return addressees(SwimMessage.IndirectPing.class, node.outputs);
    }

    /** Delivers a packet from a peer other than the target, so that the probe is not void. */
    private void hearAnyone(SwimOutput.Send ping) {
        node.hear(ping.to().equals(node(2)) ? 3 : 2);
    }

    @Test
    void a_direct_ack_improves_by_one() {
        node.knowing(2, 3);
        worsen(2);
        SwimOutput.Send ping = node.nextProbe();

        node.receive((int) ping.to().uid(), node.ack(sequenceOf(ping), ping.to()));

        assertThat(node.swim.localHealth()).isEqualTo(1);
    }

    /** An indirect ack counts as a successful probe. */
    @Test
    void an_indirect_ack_improves_by_one_at_the_end_of_the_period() {
        node.knowing(2, 3, 4, 5);
        worsen(1);
        SwimOutput.Send ping = node.nextProbe();
        node.forget();
        node.run(TIMEOUT.multipliedBy(2));

        node.receive((int) helpers().get(0).uid(), node.ack(sequenceOf(ping), ping.to()));
        assertThat(node.swim.localHealth()).isEqualTo(1);
        node.run(PERIOD.minusNanos(1));

        assertThat(node.swim.localHealth()).isEqualTo(1);
        node.run(Duration.ofNanos(1));
        assertThat(node.swim.localHealth()).isZero();
    }

    @Test
    void a_failed_probe_with_all_nacks_in_costs_nothing() {
        node.knowing(2, 3, 4, 5);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();

        helpers().forEach(helper -> node.receive((int) helper.uid(), new SwimMessage.Nack(sequenceOf(ping))));
        node.run(TIMEOUT);

        assertThat(node.belief((int) ping.to().uid()).status()).isEqualTo(Status.SUSPECT);
        assertThat(node.swim.localHealth()).isZero();
        assertThat(node.swim.count(SwimCounter.NACKS_MISSED)).isZero();
    }

    /** In Lifeguard, a failed probe and each missed nack cost one. Muster caps the total for a probe at two. */
    @Test
    void each_missing_nack_costs_one() {
        node.knowing(2, 3, 4, 5);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();

        helpers().stream()
                .skip(1)
                .forEach(helper -> node.receive((int) helper.uid(), new SwimMessage.Nack(sequenceOf(ping))));
        node.run(TIMEOUT);

        assertThat(node.swim.localHealth()).isEqualTo(1);
        assertThat(node.swim.count(SwimCounter.NACKS_MISSED)).isEqualTo(1);
    }

    @Test
    void three_missing_nacks_cost_two() {
        node.knowing(2, 3, 4, 5, 6);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();
        assertThat(helpers()).hasSize(3);

        hearAnyone(ping);
        node.run(TIMEOUT);

        assertThat(node.swim.localHealth()).isEqualTo(2);
        assertThat(node.swim.count(SwimCounter.NACKS_MISSED)).isEqualTo(3);
    }

    /** A nack counts once, and only if it comes from a selected helper and has the probe's sequence number. */
    @Test
    void unrelated_and_duplicate_nacks_are_ignored() {
        node.knowing(2, 3, 4, 5, 6);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();
        int one = (int) helpers().get(0).uid();

        node.receive(one, new SwimMessage.Nack(sequenceOf(ping)));
        node.receive(one, new SwimMessage.Nack(sequenceOf(ping)));
        node.receive((int) helpers().get(1).uid(), new SwimMessage.Nack(sequenceOf(ping) + 1));
        node.receive((int) ping.to().uid(), new SwimMessage.Nack(sequenceOf(ping)));
        node.run(TIMEOUT);

        assertThat(node.swim.count(SwimCounter.NACKS_MISSED)).isEqualTo(2);
    }

    @Test
    void a_failed_probe_without_helpers_costs_one() {
        node.knowing(2);
        node.nextProbe();

        node.run(PERIOD);

        assertThat(node.belief(2).status()).isEqualTo(Status.SUSPECT);
        assertThat(node.swim.localHealth()).isEqualTo(1);
    }

    /** As in the paper, a failed probe costs one, because no nacks show that the target is at fault. */
    @Test
    void without_nacks_a_failed_probe_costs_one() {
        EnumSet<SwimRule> rules = EnumSet.complementOf(EnumSet.of(SwimRule.NACKS));
        SwimHarness plain = new SwimHarness(SwimSettings.lan(), rules, 1, 0).knowing(2, 3, 4, 5);
        SwimOutput.Send ping = plain.nextProbe();
        plain.run(TIMEOUT);
        plain.hear(ping.to().equals(node(2)) ? 3 : 2);

        plain.run(TIMEOUT);

        assertThat(plain.swim.localHealth()).isEqualTo(1);
    }

    /** This departs from Lifeguard; see {@link SwimRule#SHARED_BLAME}. */
    @Test
    void a_failed_probe_of_a_target_that_others_suspect_costs_nothing() {
        node.knowing(2, 3, 4, 5);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();
        int target = (int) ping.to().uid();

        node.hear(target == 2 ? 3 : 2, suspect(target, 0, 77));
        node.run(TIMEOUT);

        assertThat(node.belief(target).suspectingNodes().contains(OWN)).isTrue();
        assertThat(node.swim.localHealth()).isZero();
    }

    /** This departs from Lifeguard; see {@link SwimRule#SHARED_BLAME}. */
    @Test
    void a_missing_nack_from_a_helper_that_others_suspect_costs_nothing() {
        node.knowing(2, 3, 4, 5);
        SwimOutput.Send ping = probeUntilHelpersAreAsked();
        List<NodeId> helpers = helpers();

        node.hear((int) helpers.get(0).uid(), suspect((int) helpers.get(1).uid(), 0, 77));
        node.receive((int) helpers.get(0).uid(), new SwimMessage.Nack(sequenceOf(ping)));
        node.receive((int) helpers.get(2).uid(), new SwimMessage.Nack(sequenceOf(ping)));
        node.run(TIMEOUT);

        assertThat(node.swim.count(SwimCounter.NACKS_MISSED)).isZero();
        assertThat(node.swim.localHealth()).isZero();
    }

    /** Without {@link SwimRule#SHARED_BLAME}, missed nacks are charged as in Lifeguard. */
    @Test
    void without_shared_blame_missing_nacks_count_even_if_others_suspect_the_target() {
        EnumSet<SwimRule> rules = EnumSet.complementOf(EnumSet.of(SwimRule.SHARED_BLAME));
        SwimHarness plain = new SwimHarness(SwimSettings.lan(), rules, 1, 0).knowing(2, 3, 4, 5);
        SwimOutput.Send ping = plain.nextProbe();
        plain.run(TIMEOUT);
        int target = (int) ping.to().uid();

        plain.hear(target == 2 ? 3 : 2, suspect(target, 0, 77));
        plain.run(TIMEOUT);

        assertThat(plain.swim.localHealth()).isEqualTo(2);
    }

    /** Muster charges once per incarnation, whereas memberlist charges for each message. */
    @Test
    void a_refutation_costs_one_for_each_suspected_incarnation() {
        node.knowing(2, 3);

        node.hear(2, suspect(OWN, 0, 2));
        node.hear(3, suspect(OWN, 0, 3));
        node.hear(2, SwimHarness.unreachable(OWN, 0, 2));
        assertThat(node.swim.localHealth()).isEqualTo(1);

        node.hear(2, suspect(OWN, 1, 2));
        assertThat(node.swim.localHealth()).isEqualTo(2);
        assertThat(node.swim.count(SwimCounter.REFUTATIONS)).isEqualTo(2);
    }

    @Test
    void a_suspicion_reported_in_an_ack_costs_one() {
        node.knowing(2, 3);
        SwimMessage.Ack ack = new SwimMessage.Ack(
                5, node(2), Optional.of(new RecipientStatus(Status.SUSPECT, 0)), node.swim.digest());

        node.receive(2, ack);
        node.receive(2, ack);

        assertThat(node.swim.localHealth()).isEqualTo(1);
        assertThat(node.swim.incarnation()).isEqualTo(1);
    }

    /** The penalty applies at most once per period. */
    @Test
    void a_timer_more_than_a_quarter_of_a_period_late_costs_one() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        node.receive((int) ping.to().uid(), node.ack(sequenceOf(ping), ping.to()));

        node.hear(2, alive(2, 1));
        node.after(Duration.ofMillis(250));
        assertThat(node.swim.localHealth()).isZero();

        node.nowNanos = node.swim.nextTickNanos();
        node.after(Duration.ofMillis(251));
        assertThat(node.swim.localHealth()).isEqualTo(1);

        node.hear(2, alive(2, 2));
        node.nowNanos = node.swim.nextTickNanos();
        node.after(Duration.ofMillis(251));
        assertThat(node.swim.localHealth()).as("at most once a period").isEqualTo(1);
    }

    /**
     * The gossip deadline for an update after an idle time counts from its arrival, not from the previous gossip round.
     */
    @Test
    void new_work_after_an_idle_time_does_not_count_as_a_late_tick() {
        node.among(2, 3);
        node.run(PERIOD.multipliedBy(20).plusMillis(500));

        node.hear(2, alive(4));
        assertThat(node.swim.nextTickNanos()).isGreaterThanOrEqualTo(node.nowNanos);
        node.run(PERIOD.multipliedBy(10));
        node.hear(2, suspect(9, 0, 2));
        assertThat(node.swim.nextTickNanos()).isGreaterThanOrEqualTo(node.nowNanos);

        assertThat(node.swim.localHealth()).isZero();
    }

    @Test
    void a_void_probe_costs_one() {
        node.knowing(2, 3, 4, 5);
        node.nextProbe();

        node.run(PERIOD);

        assertThat(node.swim.count(SwimCounter.PROBES_VOID)).isEqualTo(1);
        assertThat(node.swim.localHealth()).isEqualTo(1);
    }

    /** The score ranges from 0 to 8 and scales both the probe interval and the probe timeout. */
    @Test
    void at_the_worst_local_health_the_interval_is_9_s_and_the_timeout_4500_ms() {
        node.knowing(2, 3, 4);
        for (int time = 0; time < 12; time++) {
            node.hear(3, suspect(OWN, node.swim.incarnation(), 3));
        }
        assertThat(node.swim.localHealth()).isEqualTo(8);
        node.run(PERIOD);
        node.forget();
        SwimOutput.Send ping =
                sends(SwimMessage.Ping.class, node.outputs).stream().findFirst().orElseGet(node::nextProbe);
        node.forget();

        node.run(Duration.ofMillis(4_500).minusNanos(1));
        assertThat(helpers()).isEmpty();
        node.run(Duration.ofNanos(1));
        assertThat(helpers()).hasSize(2);

        hearAnyone(ping);
        node.run(Duration.ofMillis(4_500).minusNanos(1));
        assertThat(node.belief((int) ping.to().uid()))
                .isEqualTo(alive((int) ping.to().uid()));
        node.run(Duration.ofNanos(1));
        assertThat(node.belief((int) ping.to().uid()).status()).isEqualTo(Status.SUSPECT);
        assertThat(sends(SwimMessage.Ping.class, node.outputs))
                .as("the next probe")
                .hasSize(1);
    }

    /** Simulations can disable local health (Lifeguard section IV.A). */
    @Test
    void without_the_local_health_rule_the_score_stays_zero() {
        EnumSet<SwimRule> rules = EnumSet.complementOf(EnumSet.of(SwimRule.LOCAL_HEALTH, SwimRule.LATE_TIMERS));
        SwimHarness plain = new SwimHarness(SwimSettings.lan(), rules, 1, 0).knowing(2);

        plain.run(PERIOD.multipliedBy(3));
        plain.hear(2, suspect(OWN, 0, 2));

        assertThat(plain.swim.count(SwimCounter.REFUTATIONS)).isEqualTo(1);
        assertThat(plain.swim.localHealth()).isZero();
    }
}
