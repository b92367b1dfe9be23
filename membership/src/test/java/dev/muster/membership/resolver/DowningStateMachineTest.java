package dev.muster.membership.resolver;

import static dev.muster.membership.nodelease.LeaseMessage.Grant.DENIED;
import static dev.muster.membership.nodelease.LeaseMessage.Grant.GRANTED;
import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.D;
import static dev.muster.membership.resolver.DowningHarness.E;
import static dev.muster.membership.resolver.DowningHarness.at;
import static dev.muster.membership.resolver.DowningHarness.claim;
import static dev.muster.membership.resolver.DowningHarness.downs;
import static dev.muster.membership.resolver.DowningHarness.only;
import static dev.muster.membership.resolver.DowningHarness.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.PartitionSketch;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.nodelease.LeasePolls;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.swim.Status;
import dev.muster.membership.wire.DatagramLane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the outputs of one node, usually A, with the simulated peers B, C, D and E. */
class DowningStateMachineTest {
    private final DowningHarness node = new DowningHarness();

    private static DowningHarness among(DowningHarness node, String sketch, NodeId... voting) {
        node.voting.addAll(List.of(voting));
        node.look(sketch);
        node.run(2_000);
        return node;
    }

    @Test
    void a_lease_runs_from_sending_the_renewal_not_from_the_grant() {
        assertThat(node.look("{A, B, C}")).containsExactly(renewal(B, 1), renewal(C, 1));
        node.sleep(400);

        assertThat(node.votes(B, 1, GRANTED))
                .containsExactly(new DowningOutput.LeaseAcquired(), new DowningOutput.LeaseExpiryChanged(at(3_000)));
        assertThat(node.isEntitled()).isTrue();
        node.sleep(2_600);
        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_denied_grant_does_not_count() {
        node.look("{A, B, C}");

        assertThat(node.votes(B, 1, DENIED)).isEmpty();
        assertThat(node.votes(C, 1, GRANTED))
                .containsExactly(new DowningOutput.LeaseAcquired(), new DowningOutput.LeaseExpiryChanged(at(3_000)));
    }

    @Test
    void a_node_that_has_not_seen_itself_become_up_may_not_act() {
        node.look("{A+, B, C}");
        assertThat(node.votes(B, 1, GRANTED)).isEmpty();
        assertThat(node.votes(C, 1, GRANTED)).isEmpty();

        assertThat(node.look("{A, B, C}"))
                .containsExactly(new DowningOutput.LeaseAcquired(), new DowningOutput.LeaseExpiryChanged(at(3_000)));
    }

    @Test
    void a_dead_member_is_downed_immediately_once_a_quorum_confirms_its_death() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.SUSPECT);

        assertThat(node.look("{A, B, C}")).containsExactly(new DowningOutput.ProbePort(C));
        assertThat(downs(node.tried(C, PortStatus.REFUSED_DIRECTLY))).containsExactly("CRASH C");
    }

    @Test
    void a_closed_connection_triggers_a_probe_that_downs_a_dead_member_before_it_is_suspected() {
        among(node, "{A, B, C}", B);

        assertThat(node.parted(C)).containsExactly(new DowningOutput.ProbePort(C));
        assertThat(node.tried(C, PortStatus.OPEN)).isEmpty();
        assertThat(node.run(100)).containsExactly(new DowningOutput.ProbePort(C));
        assertThat(downs(node.tried(C, PortStatus.REFUSED_DIRECTLY))).containsExactly("CRASH C");
    }

    @Test
    void a_closed_connection_to_a_live_member_causes_only_a_few_probes() {
        among(node, "{A, B, C}", B);
        node.listening.add(C);
        node.parted(C);

        List<DowningOutput> outputs = node.run(1_000);
        outputs.addAll(node.asks(C));
        outputs.addAll(node.run(5_000));

        assertThat(only(DowningOutput.ProbePort.class, outputs)).hasSize(9);
        assertThat(downs(outputs)).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_node_downs_itself_when_the_members_not_quarantining_it_are_no_longer_a_quorum() {
        node.look("{A, B, C, D, E}");
        assertThat(downs(node.quarantined(B))).isEmpty();
        assertThat(downs(node.quarantined(C))).isEmpty();

        assertThat(downs(node.quarantined(D))).containsExactly("REMOVED A");
    }

    @Test
    void a_node_quarantined_by_a_quorum_downs_itself_even_if_its_lease_appears_valid() {
        among(node, "{A, B, C}", B, C);
        assertThat(downs(node.quarantined(B))).isEmpty();
        assertThat(node.isEntitled()).isTrue();

        assertThat(downs(node.quarantined(C))).containsExactly("REMOVED A");
        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_node_needs_a_new_lease_after_its_machine_was_suspended() {
        among(node, "{A, B, C}", B);
        node.voting.clear();

        assertThat(node.suspended()).contains(renewal(B, 6), renewal(C, 6));
        assertThat(node.isEntitled()).isFalse();
        node.votes(B, 5, GRANTED);
        assertThat(node.isEntitled()).isFalse();

        assertThat(node.votes(B, 6, GRANTED)).contains(new DowningOutput.LeaseAcquired());
    }

    @Test
    void a_lost_lease_is_reported_once_with_the_members_that_did_not_grant_it() {
        among(node, "{A, B, C, D, E}", B, C);
        node.voting.remove(C);

        assertThat(told(node.run(5_000))).containsExactly(new DowningOutput.LeaseLost(new TreeSet<>(List.of(C, D, E))));

        node.voting.add(D);
        assertThat(told(node.run(5_000))).containsExactly(new DowningOutput.LeaseAcquired());
    }

    private static List<DowningOutput> told(List<DowningOutput> outputs) {
        return outputs.stream()
                .filter(output ->
                        output instanceof DowningOutput.LeaseLost || output instanceof DowningOutput.LeaseAcquired)
                .toList();
    }

    @Test
    void only_the_first_three_members_keep_liveness_connections() {
        assertThat(companions(A, "{A, B, C, D, E}")).containsExactly(B, C, D, E);
        assertThat(companions(C, "{A, B, C, D, E}")).containsExactly(A, B, D, E);
        assertThat(companions(D, "{A, B, C, D, E}")).isEmpty();
        assertThat(companions(D, "{A, B+, C, D, E}")).containsExactly(A, B, C, E);
    }

    @Test
    void no_liveness_connection_is_kept_to_an_exiting_member() {
        assertThat(companions(A, "{A, B, C!}")).containsExactly(B);
    }

    private static SortedSet<NodeId> companions(NodeId self, String sketch) {
        DowningHarness each = new DowningHarness(self, new KeepMajority(""));
        each.look(sketch);
        return each.downing.livenessConnectionTargets();
    }

    @Test
    void a_dead_member_is_not_downed_until_a_quorum_confirms_its_death() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        List<DowningOutput> outputs = node.tried(C, PortStatus.REFUSED_DIRECTLY);
        assertThat(outputs).containsExactly(renewal(B, 6, claim(C, Claim.Kind.DEAD)));

        assertThat(node.votes(B, 6, GRANTED)).isEmpty();
        assertThat(node.votes(B, 6, GRANTED, new RemainingLease(C, 0)))
                .containsExactly(renewal(B, 7, claim(C, Claim.Kind.FENCED)));
    }

    @Test
    void a_member_is_downed_only_after_a_quorum_acknowledges_the_decision() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.ended(C);
        node.votes(B, 6, GRANTED, new RemainingLease(C, 0));

        assertThat(downs(node.run(400))).isEmpty();
        assertThat(downs(node.votes(B, 7, GRANTED, new RemainingLease(C, 0)))).containsExactly("CRASH C");
    }

    @Test
    void an_inconclusive_probe_does_not_down_a_member() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");

        assertThat(node.tried(C, PortStatus.INCONCLUSIVE)).isEmpty();
        assertThat(downs(node.run(10_000))).isEmpty();
    }

    @Test
    void a_member_that_sends_a_renewal_no_longer_counts_as_dead() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        node.tried(C, PortStatus.REFUSED_DIRECTLY);

        assertThat(node.asks(C)).contains(renewal(B, 7), renewal(C, 7));
    }

    @Test
    void a_refusing_port_is_probed_again_even_after_the_suspicion_ends() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        node.tried(C, PortStatus.REFUSED_DIRECTLY);
        node.statuses.put(C, Status.ALIVE);
        node.look("{A, B, C}");

        assertThat(node.run(500)).contains(new DowningOutput.ProbePort(C));
        assertThat(node.tried(C, PortStatus.OPEN)).contains(renewal(C, 8));
    }

    @Test
    void an_exit_reported_by_a_supervisor_proves_death() {
        among(node, "{A, B, C}", B);

        assertThat(downs(node.ended(C))).containsExactly("CRASH C");
    }

    @Test
    void another_node_at_the_same_address_does_not_shorten_the_lease() {
        node.statuses.put(C, Status.ALIVE);
        among(node, "{A, B, C}", B);
        node.statuses.remove(C);
        node.statuses.put(new NodeId(C.host(), C.port(), 99), Status.ALIVE);

        node.asks(C);
        assertThat(downs(node.look("{A, B, C}"))).isEmpty();
        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("CRASH C");
    }

    @Test
    void an_older_node_at_the_address_of_a_member_that_swim_has_not_listed_proves_nothing() {
        node.statuses.put(new NodeId(C.host(), C.port(), 99), Status.ALIVE);
        among(node, "{A, B, C}", B);

        assertThat(downs(node.run(5_000))).isEmpty();
    }

    @Test
    void a_member_is_not_downed_before_its_last_lease_expires() {
        among(node, "{A, B, C}", B);
        node.run(3_000);
        node.asks(C);
        node.look("{A, B} | {C}");

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT C");
    }

    @Test
    void downing_waits_a_full_lease_after_the_voters_change() {
        among(node, "{A, B, C, D, E}", B, C, D);
        node.run(3_000);
        node.voting.add(PartitionSketch.node("F"));
        node.look("{A, B, C, D, F} | {E}");

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT E");
    }

    @Test
    void downing_waits_until_the_set_of_unreachable_members_is_stable() {
        among(node, "{A, B, C, D, E}", B, C);
        node.run(3_000);
        node.look("{A, B, C, D} | {E}");
        node.run(900);
        node.look("{A, B, C} | {D, E}");

        assertThat(downs(node.run(900))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT D, E");
    }

    @Test
    void an_overloaded_node_waits_ten_leases_before_it_claims_an_unreachable_member_that_still_renews() {
        among(node, "{A, B, C}", B);
        node.run(3_000);
        node.downing.setTransportOverloaded(true);
        node.look("{A, B} | {C}");
        List<DowningOutput> outputs = new ArrayList<>();

        for (int renewal = 0; renewal < 58; renewal++) {
            assertThat(node.asks(C)).contains(DowningHarness.vote(C, renewal + 1, LeaseMessage.Grant.GRANTED));
            outputs.addAll(node.run(500));
        }
        assertThat(downs(outputs)).isEmpty();
        for (int renewal = 0; renewal < 12; renewal++) {
            node.asks(C);
            outputs.addAll(node.run(500));
        }

        assertThat(downs(outputs)).containsExactly("SPLIT C");
    }

    @Test
    void an_overloaded_node_downs_a_silent_member_as_soon_as_any_other_node() {
        among(node, "{A, B, C}", B);
        node.run(3_000);
        node.downing.setTransportOverloaded(true);

        node.look("{A, B} | {C}");

        assertThat(downs(node.run(1_000))).containsExactly("SPLIT C");
    }

    @Test
    void a_claim_reaches_the_member_that_it_names_only_over_artery() {
        LeaseMessage renewal = new LeaseMessage.Renew(
                1, List.of(DowningHarness.claim(C, LeaseMessage.Claim.Kind.UNREACHABLE)), 0, Standing.VOTER);

        assertThat(renewal.laneMode(C)).isEqualTo(DatagramLane.Mode.ARTERY_ONLY);
        assertThat(renewal.laneMode(B)).isEqualTo(DatagramLane.Mode.REQUEST);
    }

    @Test
    void a_flapping_link_does_not_delay_downing() {
        among(node, "{A, B, C, D, E}", B, C, D);
        node.run(3_000);
        for (int time = 0; time < 2; time++) {
            node.look("{A, B, C, D} | {E}");
            node.run(200);
            node.look("{A, B, C, D, E}");
            node.run(200);
        }
        node.look("{A, B, C, D} | {E}");

        assertThat(downs(node.run(100))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT E");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 500})
    void a_cut_soon_after_a_heal_gets_exactly_the_stability_period(int staleGossipMillis) {
        DowningHarness patient = new DowningHarness(A, new KeepMajority(""), Duration.ofSeconds(15));
        among(patient, "{A, B, C}", B).run(60_000);
        patient.statuses.put(C, Status.UNREACHABLE);
        patient.look("{A, B} | {C}");
        patient.run(10_000);
        patient.statuses.put(C, Status.ALIVE);
        if (staleGossipMillis > 0) {
            patient.look("{A, B} | {C}");
            patient.run(staleGossipMillis);
        }
        patient.look("{A, B, C}");
        patient.run(2_000);

        patient.statuses.put(C, Status.UNREACHABLE);
        patient.look("{A, B} | {C}");

        assertThat(downs(patient.run(14_900))).isEmpty();
        assertThat(downs(patient.run(200))).containsExactly("SPLIT C");
    }

    @Test
    void a_member_that_keeps_returning_does_not_save_one_that_stays_unreachable() {
        DowningHarness patient = new DowningHarness(A, new KeepMajority(""), Duration.ofSeconds(15));
        among(patient, "{A, B, C, D, E}", B, C).run(60_000);
        List<DowningOutput> outputs = new ArrayList<>();

        for (int time = 0; time < 3; time++) {
            patient.look("{A, B, C} | {D, E}");
            outputs.addAll(patient.run(2_000));
            patient.look("{A, B, C, D} | {E}");
            outputs.addAll(patient.run(4_000));
        }

        assertThat(downs(outputs)).contains("SPLIT E");
    }

    @Test
    void a_recovered_member_is_not_downed_because_of_stale_gossip() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.UNREACHABLE);
        node.look("{A, B} | {C}");
        assertThat(downs(node.run(1_200))).isEmpty();

        node.statuses.put(C, Status.ALIVE);
        node.look("{A, B} | {C}");

        assertThat(downs(node.run(2_500))).isEmpty();
    }

    @Test
    void a_node_resuming_from_a_pause_downs_no_member_based_on_old_votes() {
        among(node, "{A, B, C}", B);
        node.look("{A, B} | {C}");
        node.run(1_000);
        node.voting.clear();
        node.sleep(60_000);

        assertThat(downs(node.run(400))).isEmpty();
    }

    @Test
    void removing_a_member_that_may_hold_a_lease_is_reported_as_unfenced() {
        among(node, "{A, B, C, D}", B, D);
        node.look("{A, B, Cx, D}");

        assertThat(node.look("{A, B, D}")).contains(new DowningOutput.RemovedUnfenced(C, at(5_500)));
    }

    @Test
    void removing_a_member_that_left_died_or_was_fenced_is_not_reported_as_unfenced() {
        node.look("{A, B, C!, D, E}");
        node.ended(D);
        node.asks(B, claim(E, Claim.Kind.FENCED));

        assertThat(only(DowningOutput.RemovedUnfenced.class, node.look("{A, B}")))
                .isEmpty();
    }

    @Test
    void the_losing_side_downs_itself_after_the_give_up_timeout() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        node.run(3_000);
        assertThat(node.isEntitled()).isFalse();

        assertThat(downs(node.run(4_800))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("LOST A");
        assertThat(node.run(10_000)).isEmpty();
    }

    @Test
    void intermittent_reachability_does_not_restart_the_give_up_timeout() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        node.run(6_000);
        node.look("{A, B, C}");
        assertThat(downs(node.run(3_000))).isEmpty();

        assertThat(downs(node.look("{A} | {B, C}"))).containsExactly("LOST A");
    }

    @Test
    void a_node_without_a_lease_eventually_downs_itself_even_if_all_members_are_reachable() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.run(3_000);

        assertThat(downs(node.run(29_800))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("NO_LEASE A");
    }

    @Test
    void a_node_that_regains_its_lease_in_time_does_not_down_itself() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        node.run(7_000);

        node.voting.add(B);

        assertThat(downs(node.run(10_000))).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_pause_does_not_count_toward_the_give_up_timeout() {
        among(node, "{A, B, C}", B);

        node.sleep(60_000);

        assertThat(downs(node.run(1_000))).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_node_keeps_running_and_claims_no_one_while_a_quorum_answers_late() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.run(4_000);
        List<DowningOutput> outputs = new ArrayList<>(node.votes(B, 1, LeaseMessage.Grant.GRANTED));
        outputs.addAll(node.look("{A, B} | {C}"));

        for (int second = 0; second < 120; second++) {
            outputs.addAll(node.run(1_000));
            outputs.addAll(node.votes(B, 1, LeaseMessage.Grant.GRANTED));
        }

        assertThat(node.isEntitled()).isFalse();
        assertThat(downs(outputs)).isEmpty();
        assertThat(only(DowningOutput.Send.class, outputs))
                .noneMatch(send -> send.message() instanceof LeaseMessage.Renew renewal
                        && !renewal.claims().isEmpty());
    }

    @Test
    void a_member_without_a_lease_is_downed_after_ten_leases_of_this_node() {
        among(node, "{A, B, C}", B);
        node.downing.setLeaselessPeers(Set.of(C));
        assertThat(downs(node.run(20_000))).isEmpty();
        node.downing.setLeaselessPeers(Set.of());
        node.run(1_000);
        node.downing.setLeaselessPeers(Set.of(C));

        assertThat(downs(node.run(29_000))).isEmpty();
        assertThat(downs(node.run(5_000))).containsExactly("SPLIT C");
    }

    @Test
    void late_votes_do_not_keep_a_node_with_unleased_actors_running() {
        among(node, "{A, B, C}", B);
        node.downing.onUnleasedActorsStarted();
        node.voting.clear();
        List<DowningOutput> outputs = new ArrayList<>();

        for (int second = 0; second < 19; second++) {
            outputs.addAll(node.run(1_000));
            outputs.addAll(node.votes(B, 1, LeaseMessage.Grant.GRANTED));
        }

        assertThat(downs(outputs)).containsExactly("NO_LEASE A");
    }

    @Test
    void a_node_that_has_stalled_waits_two_leases_before_it_downs_an_unreachable_member() {
        among(node, "{A, B, C}", B);
        node.sleep(2_000);
        node.look("{A, B} | {C}");

        assertThat(downs(node.run(5_900))).isEmpty();
        assertThat(downs(node.run(1_000))).containsExactly("SPLIT C");
    }

    @Test
    void a_joining_node_that_no_quorum_answers_downs_itself_after_ten_lease_periods() {
        node.look("{A+, B, C}");

        assertThat(downs(node.run(29_900))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("NO_LEASE A");
    }

    @Test
    void a_node_without_a_lease_downs_itself_when_the_joint_quorum_becomes_impossible() {
        DowningHarness second = among(new DowningHarness(B, new KeepMajority("")), "{A, B}", A);
        second.voting.clear();
        second.run(3_000);

        assertThat(downs(second.look("{Ax, B}"))).isEmpty();
        assertThat(downs(second.look("{B}"))).containsExactly("REMOVED B");
    }

    @Test
    void in_a_dry_run_a_decision_becomes_obsolete_when_its_victims_are_reachable_again() {
        among(node, "{A, B, C}", B);
        node.look("{A, B} | {C}");
        assertThat(downs(node.run(4_000))).containsExactly("SPLIT C");
        assertThat(node.downing.hasObsoleteDecision(node.now())).isFalse();

        node.look("{A, B, C}");
        assertThat(node.downing.hasObsoleteDecision(node.now())).isTrue();

        long last = lastNumber(node.run(500));
        node.beginAnew();
        assertThat(node.look("{A, B, C}")).contains(renewal(C, last - LeasePolls.numberBase(A) + 1));
        assertThat(node.downing.hasObsoleteDecision(node.now())).isFalse();
    }

    private static long lastNumber(List<DowningOutput> outputs) {
        return only(DowningOutput.Send.class, outputs).stream()
                .mapToLong(send -> send.message().number())
                .max()
                .orElseThrow();
    }

    @Test
    void in_a_dry_run_self_downing_becomes_obsolete_when_the_partition_heals() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        assertThat(downs(node.run(8_000))).containsExactly("LOST A");
        assertThat(node.downing.hasObsoleteDecision(node.now())).isFalse();

        node.look("{A, B, C}");
        assertThat(node.downing.hasObsoleteDecision(node.now())).isTrue();
    }

    @Test
    void in_a_dry_run_a_decision_on_a_dead_member_that_still_seems_reachable_stays_valid() {
        among(node, "{A, B, C}", B);

        assertThat(downs(node.ended(C))).containsExactly("CRASH C");

        assertThat(node.downing.hasObsoleteDecision(node.now())).isFalse();
    }

    @Test
    void members_that_died_while_the_node_had_a_lease_are_exempt_from_the_joint_quorum() {
        DowningHarness second = among(new DowningHarness(B, new KeepMajority("")), "{A, B}", A);
        second.voting.clear();
        second.ended(A);
        second.run(3_000);
        assertThat(second.isEntitled()).isFalse();

        assertThat(downs(second.look("{B}"))).isEmpty();
        assertThat(second.isEntitled()).isTrue();
    }

    @Test
    void new_members_cannot_outvote_a_past_membership() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.run(3_000);
        node.voting.addAll(List.of(D, E));

        node.look("{A, B, C, D, E}");
        assertThat(node.isEntitled()).isFalse();

        node.voting.add(B);
        node.run(500);
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void the_next_member_takes_its_turn_when_the_first_does_not_act() {
        DowningHarness second = among(new DowningHarness(B, new KeepMajority("")), "{A, B, C}", A);
        second.run(3_000);
        second.look("{A, B} | {C}");

        assertThat(downs(second.run(1_400))).isEmpty();
        assertThat(downs(second.run(100))).containsExactly("SPLIT C");
    }

    @Test
    void lease_majority_downs_no_member_without_the_external_lease() {
        LeaseMajority strategy = new LeaseMajority("", Duration.ofSeconds(2), Duration.ofSeconds(40));
        DowningHarness grantor = among(new DowningHarness(A, strategy), "{A, B, C}");
        grantor.run(3_000);
        grantor.look("{A} | {B, C}");

        List<DowningOutput> outputs = grantor.run(2_000);
        assertThat(outputs).contains(new DowningOutput.AcquireExternalLease(Duration.ofSeconds(2)));
        assertThat(downs(outputs)).isEmpty();
        assertThat(downs(grantor.downing.onExternalLeaseAcquired(at(7_000)))).containsExactly("SPLIT B, C");
    }

    @Test
    void a_side_that_is_denied_the_external_lease_downs_all_its_members() {
        LeaseMajority strategy = new LeaseMajority("", Duration.ZERO, Duration.ZERO);
        DowningHarness grantor = among(new DowningHarness(A, strategy), "{A, B, C}");
        grantor.look("{A, B} | {C}");

        List<DowningOutput> outputs = grantor.downing.onExternalLeaseDenied(at(2_000));

        assertThat(only(DowningOutput.Down.class, outputs).get(0).decision().victims())
                .containsExactly(B, A);
    }

    @Test
    void every_message_type_is_handled() {
        node.look("{A, B, C}");

        assertThat(LeaseMessage.class.getPermittedSubclasses())
                .containsExactlyInAnyOrder(
                        LeaseMessage.Renew.class,
                        LeaseMessage.Vote.class,
                        LeaseMessage.Poll.class,
                        LeaseMessage.Ballot.class,
                        LeaseMessage.RecordUpdate.class);
        assertThat(node.downing.receive(
                        node.now(), B, new LeaseMessage.Poll(1, 1, List.of(A, B), new BitSet(), 0, null)))
                .isNotEmpty();
        assertThat(node.downing.receive(node.now(), B, new LeaseMessage.Ballot(1, true, 0, 0, List.of(), 0, 0)))
                .isNotEmpty();
        assertThat(node.asks(B)).isNotEmpty();
        assertThat(node.votes(B, 1, GRANTED)).isNotEmpty();
        assertThat(node.told(B, new ClusterRecord(1, 7, new TreeSet<>(List.of(B, C)), List.of(A))))
                .isNotEmpty();
    }
}
