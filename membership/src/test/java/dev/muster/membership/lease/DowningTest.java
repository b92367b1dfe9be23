package dev.muster.membership.lease;

import static dev.muster.membership.lease.Message.Grant.GRANTED;
import static dev.muster.membership.lease.Message.Grant.REFUSED;
import static dev.muster.membership.lease.NodeUnderTest.A;
import static dev.muster.membership.lease.NodeUnderTest.B;
import static dev.muster.membership.lease.NodeUnderTest.C;
import static dev.muster.membership.lease.NodeUnderTest.D;
import static dev.muster.membership.lease.NodeUnderTest.E;
import static dev.muster.membership.lease.NodeUnderTest.at;
import static dev.muster.membership.lease.NodeUnderTest.claim;
import static dev.muster.membership.lease.NodeUnderTest.downs;
import static dev.muster.membership.lease.NodeUnderTest.only;
import static dev.muster.membership.lease.NodeUnderTest.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.Sketch;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
import dev.muster.membership.swim.Status;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** One node, A, and what it says to B, C, D and E. */
class DowningTest {
    private final NodeUnderTest node = new NodeUnderTest();

    private static NodeUnderTest among(NodeUnderTest node, String sketch, NodeId... voting) {
        node.voting.addAll(List.of(voting));
        node.look(sketch);
        node.run(2_000);
        return node;
    }

    @Test
    void a_lease_runs_from_when_it_was_asked_for_and_not_from_the_answer() {
        assertThat(node.look("{A, B, C}")).containsExactly(renewal(B, 1), renewal(C, 1));
        node.sleep(400);

        assertThat(node.votes(B, 1, GRANTED)).containsExactly(new Output.Entitled(), new Output.Lease(at(3_000)));
        assertThat(node.isEntitled()).isTrue();
        node.sleep(2_600);
        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_refused_grant_does_not_count() {
        node.look("{A, B, C}");

        assertThat(node.votes(B, 1, REFUSED)).isEmpty();
        assertThat(node.votes(C, 1, GRANTED)).containsExactly(new Output.Entitled(), new Output.Lease(at(3_000)));
    }

    @Test
    void a_node_that_has_not_seen_itself_become_up_may_not_act() {
        node.look("{A+, B, C}");
        assertThat(node.votes(B, 1, GRANTED)).isEmpty();
        assertThat(node.votes(C, 1, GRANTED)).isEmpty();

        assertThat(node.look("{A, B, C}")).containsExactly(new Output.Entitled(), new Output.Lease(at(3_000)));
    }

    @Test
    void a_dead_member_is_downed_at_once_when_a_quorum_finds_the_same() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.SUSPECT);

        assertThat(node.look("{A, B, C}")).containsExactly(new Output.Try(C));
        assertThat(downs(node.tried(C, Port.REFUSED))).containsExactly("CRASH C");
    }

    @Test
    void a_member_whose_connection_ends_is_looked_for_at_once_and_downed_before_anybody_misses_it() {
        among(node, "{A, B, C}", B);

        assertThat(node.parted(C)).containsExactly(new Output.Try(C));
        assertThat(node.tried(C, Port.OPEN)).isEmpty();
        assertThat(node.run(100)).containsExactly(new Output.Try(C));
        assertThat(downs(node.tried(C, Port.REFUSED))).containsExactly("CRASH C");
    }

    @Test
    void a_connection_that_ends_while_the_member_goes_on_costs_some_attempts_only() {
        among(node, "{A, B, C}", B);
        node.listening.add(C);
        node.parted(C);

        List<Output> outputs = node.run(3_000);

        assertThat(only(Output.Try.class, outputs)).hasSize(9);
        assertThat(downs(outputs)).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_node_ends_once_those_who_have_quarantined_it_could_no_more_be_done_without() {
        node.look("{A, B, C, D, E}");
        assertThat(downs(node.quarantined(B))).isEmpty();
        assertThat(downs(node.quarantined(C))).isEmpty();

        assertThat(downs(node.quarantined(D))).containsExactly("REMOVED A");
    }

    @Test
    void a_node_that_a_quorum_has_quarantined_ends_though_its_lease_seems_to_be_valid() {
        among(node, "{A, B, C}", B, C);
        assertThat(downs(node.quarantined(B))).isEmpty();
        assertThat(node.isEntitled()).isTrue();

        assertThat(downs(node.quarantined(C))).containsExactly("REMOVED A");
        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_node_whose_machine_was_suspended_may_not_act_before_it_has_asked_again() {
        among(node, "{A, B, C}", B);
        node.voting.clear();

        assertThat(node.suspended()).contains(renewal(B, 6), renewal(C, 6));
        assertThat(node.isEntitled()).isFalse();
        node.votes(B, 5, GRANTED);
        assertThat(node.isEntitled()).isFalse();

        assertThat(node.votes(B, 6, GRANTED)).contains(new Output.Entitled());
    }

    @Test
    void a_lease_that_ends_is_told_once_with_those_who_did_not_grant_another() {
        among(node, "{A, B, C, D, E}", B, C);
        node.voting.remove(C);

        assertThat(told(node.run(5_000))).containsExactly(new Output.Lapsed(new TreeSet<>(List.of(C, D, E))));

        node.voting.add(D);
        assertThat(told(node.run(5_000))).containsExactly(new Output.Entitled());
    }

    private static List<Output> told(List<Output> outputs) {
        return outputs.stream()
                .filter(output -> output instanceof Output.Lapsed || output instanceof Output.Entitled)
                .toList();
    }

    @Test
    void only_the_first_three_hold_connections_to_all_others() {
        assertThat(companions(A, "{A, B, C, D, E}")).containsExactly(B, C, D, E);
        assertThat(companions(C, "{A, B, C, D, E}")).containsExactly(A, B, D, E);
        assertThat(companions(D, "{A, B, C, D, E}")).isEmpty();
        assertThat(companions(D, "{A, B+, C, D, E}")).containsExactly(A, B, C, E);
    }

    @Test
    void who_exits_is_expected_to_end() {
        assertThat(companions(A, "{A, B, C!}")).containsExactly(B);
    }

    private static SortedSet<NodeId> companions(NodeId self, String sketch) {
        NodeUnderTest each = new NodeUnderTest(self, new KeepMajority(""));
        each.look(sketch);
        return each.downing.companions();
    }

    @Test
    void a_dead_member_stays_while_others_do_not_find_the_same() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        List<Output> outputs = node.tried(C, Port.REFUSED);
        assertThat(outputs).containsExactly(renewal(B, 6, claim(C, Claim.Kind.DEAD)));

        assertThat(node.votes(B, 6, GRANTED)).isEmpty();
        assertThat(node.votes(B, 6, GRANTED, new RemainingLease(C, 0)))
                .containsExactly(renewal(B, 7, claim(C, Claim.Kind.CLEARED)));
    }

    @Test
    void a_member_is_downed_only_once_a_quorum_knows_that_it_is_to_be() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.ended(C);
        node.votes(B, 6, GRANTED, new RemainingLease(C, 0));

        assertThat(downs(node.run(400))).isEmpty();
        assertThat(downs(node.votes(B, 7, GRANTED, new RemainingLease(C, 0)))).containsExactly("CRASH C");
    }

    @Test
    void silence_proves_nothing() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");

        assertThat(node.tried(C, Port.SILENT)).isEmpty();
        assertThat(downs(node.run(10_000))).isEmpty();
    }

    @Test
    void a_node_that_speaks_again_is_not_dead() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        node.tried(C, Port.REFUSED);

        assertThat(node.asks(C)).contains(renewal(B, 7), renewal(C, 7));
    }

    @Test
    void a_port_that_refused_is_tried_again_though_nobody_doubts_its_node_any_more() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.statuses.put(C, Status.SUSPECT);
        node.look("{A, B, C}");
        node.tried(C, Port.REFUSED);
        node.statuses.put(C, Status.ALIVE);
        node.look("{A, B, C}");

        assertThat(node.run(500)).contains(new Output.Try(C));
        assertThat(node.tried(C, Port.OPEN)).contains(renewal(C, 8));
    }

    @Test
    void a_supervisors_word_is_proof() {
        among(node, "{A, B, C}", B);

        assertThat(downs(node.ended(C))).containsExactly("CRASH C");
    }

    @Test
    void another_run_at_the_same_address_is_proof() {
        node.statuses.put(C, Status.ALIVE);
        among(node, "{A, B, C}", B);
        node.statuses.remove(C);
        node.statuses.put(new NodeId(C.host(), C.port(), 99), Status.ALIVE);

        assertThat(downs(node.look("{A, B, C}"))).containsExactly("CRASH C");
    }

    @Test
    void an_earlier_run_at_the_address_of_a_member_that_swim_does_not_know_yet_proves_nothing() {
        node.statuses.put(new NodeId(C.host(), C.port(), 99), Status.ALIVE);
        among(node, "{A, B, C}", B);

        assertThat(downs(node.run(1_000))).isEmpty();
    }

    @Test
    void nobody_is_downed_before_its_last_lease_has_run_out() {
        among(node, "{A, B, C}", B);
        node.run(3_000);
        node.asks(C);
        node.look("{A, B} | {C}");

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT C");
    }

    @Test
    void nobody_is_downed_by_voters_of_whom_one_is_new() {
        among(node, "{A, B, C, D, E}", B, C, D);
        node.run(3_000);
        node.voting.add(Sketch.node("F"));
        node.look("{A, B, C, D, F} | {E}");

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT E");
    }

    @Test
    void nobody_is_downed_before_the_same_members_were_unreachable_for_a_while() {
        among(node, "{A, B, C, D, E}", B, C);
        node.run(3_000);
        node.look("{A, B, C, D} | {E}");
        node.run(900);
        node.look("{A, B, C} | {D, E}");

        assertThat(downs(node.run(900))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("SPLIT D, E");
    }

    @Test
    void a_link_that_flaps_delays_nothing() {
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

    @Test
    void a_member_that_is_heard_again_is_not_downed_for_what_gossip_still_says() {
        among(node, "{A, B, C}", B);
        node.statuses.put(C, Status.UNREACHABLE);
        node.look("{A, B} | {C}");
        assertThat(downs(node.run(1_200))).isEmpty();

        node.statuses.put(C, Status.ALIVE);
        node.look("{A, B} | {C}");

        assertThat(downs(node.run(2_500))).isEmpty();
    }

    @Test
    void who_wakes_from_a_pause_downs_nobody_by_what_was_said_before() {
        among(node, "{A, B, C}", B);
        node.look("{A, B} | {C}");
        node.run(1_000);
        node.voting.clear();
        node.sleep(60_000);

        assertThat(downs(node.run(400))).isEmpty();
    }

    @Test
    void the_removal_of_a_member_that_may_still_act_is_announced() {
        among(node, "{A, B, C, D}", B, D);
        node.look("{A, B, Cx, D}");

        assertThat(node.look("{A, B, D}")).contains(new Output.Unfenced(C, at(5_500)));
    }

    @Test
    void the_removal_of_a_member_that_has_left_ended_or_was_cleared_is_not() {
        node.look("{A, B, C!, D, E}");
        node.ended(D);
        node.asks(B, claim(E, Claim.Kind.CLEARED));

        assertThat(only(Output.Unfenced.class, node.look("{A, B}"))).isEmpty();
    }

    @Test
    void the_side_that_lost_gives_up_in_time() {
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
    void a_node_that_hears_of_the_others_now_and_then_gives_up_as_soon() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        node.run(6_000);
        node.look("{A, B, C}");
        assertThat(downs(node.run(3_000))).isEmpty();

        assertThat(downs(node.look("{A} | {B, C}"))).containsExactly("LOST A");
    }

    @Test
    void a_node_that_no_quorum_answers_gives_up_in_the_end_whoever_it_hears() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.run(3_000);

        assertThat(downs(node.run(29_800))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("NO_LEASE A");
    }

    @Test
    void a_node_that_is_answered_again_in_time_does_not_give_up() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        node.run(7_000);

        node.voting.add(B);

        assertThat(downs(node.run(10_000))).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_node_that_was_paused_does_not_give_up_for_that() {
        among(node, "{A, B, C}", B);

        node.sleep(60_000);

        assertThat(downs(node.run(1_000))).isEmpty();
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_node_that_joins_and_that_no_quorum_knows_gives_up_later() {
        node.look("{A+, B, C}");

        assertThat(downs(node.run(29_900))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("NO_LEASE A");
    }

    @Test
    void a_node_without_a_lease_ends_when_those_who_are_left_are_no_quorum_of_those_who_were() {
        NodeUnderTest second = among(new NodeUnderTest(B, new KeepMajority("")), "{A, B}", A);
        second.voting.clear();
        second.run(3_000);

        assertThat(downs(second.look("{Ax, B}"))).isEmpty();
        assertThat(downs(second.look("{B}"))).containsExactly("REMOVED B");
    }

    @Test
    void where_another_decides_a_node_begins_anew_once_those_are_back_whom_it_would_have_downed() {
        among(node, "{A, B, C}", B);
        node.look("{A, B} | {C}");
        assertThat(downs(node.run(4_000))).containsExactly("SPLIT C");
        assertThat(node.downing.isOverruled()).isFalse();

        node.look("{A, B, C}");
        assertThat(node.downing.isOverruled()).isTrue();

        long last = lastNumber(node.run(500));
        node.beginAnew();
        assertThat(node.look("{A, B, C}")).contains(renewal(C, last + 1));
        assertThat(node.downing.isOverruled()).isFalse();
    }

    private static long lastNumber(List<Output> outputs) {
        return only(Output.Send.class, outputs).stream()
                .mapToLong(send -> send.message().number())
                .max()
                .orElseThrow();
    }

    @Test
    void where_another_decides_a_node_that_would_have_ended_begins_anew_once_it_reaches_the_others() {
        among(node, "{A, B, C}", B);
        node.voting.clear();
        node.look("{A} | {B, C}");
        assertThat(downs(node.run(8_000))).containsExactly("LOST A");
        assertThat(node.downing.isOverruled()).isFalse();

        node.look("{A, B, C}");
        assertThat(node.downing.isOverruled()).isTrue();
    }

    @Test
    void where_another_decides_who_is_dead_and_not_yet_missed_is_not_decided_on_again() {
        among(node, "{A, B, C}", B);

        assertThat(downs(node.ended(C))).containsExactly("CRASH C");

        assertThat(node.downing.isOverruled()).isFalse();
    }

    @Test
    void a_node_goes_on_without_those_who_ended_while_it_had_a_lease() {
        NodeUnderTest second = among(new NodeUnderTest(B, new KeepMajority("")), "{A, B}", A);
        second.voting.clear();
        second.ended(A);
        second.run(3_000);
        assertThat(second.isEntitled()).isFalse();

        assertThat(downs(second.look("{B}"))).isEmpty();
        assertThat(second.isEntitled()).isTrue();
    }

    @Test
    void newcomers_do_not_outvote_those_who_could_decide_against_a_node_before() {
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
    void the_next_one_takes_its_turn_when_the_first_does_nothing() {
        NodeUnderTest second = among(new NodeUnderTest(B, new KeepMajority("")), "{A, B, C}", A);
        second.run(3_000);
        second.look("{A, B} | {C}");

        assertThat(downs(second.run(1_400))).isEmpty();
        assertThat(downs(second.run(100))).containsExactly("SPLIT C");
    }

    @Test
    void a_side_downs_nobody_without_the_lease_outside_of_the_cluster() {
        LeaseMajority strategy = new LeaseMajority("", Duration.ofSeconds(2), Duration.ofSeconds(40));
        NodeUnderTest grantor = among(new NodeUnderTest(A, strategy), "{A, B, C}");
        grantor.run(3_000);
        grantor.look("{A} | {B, C}");

        List<Output> outputs = grantor.run(2_000);
        assertThat(outputs).contains(new Output.Acquire(Duration.ofSeconds(2)));
        assertThat(downs(outputs)).isEmpty();
        assertThat(downs(grantor.downing.acquired(at(7_000)))).containsExactly("SPLIT B, C");
    }

    @Test
    void a_side_that_is_denied_that_lease_ends_as_a_whole() {
        LeaseMajority strategy = new LeaseMajority("", Duration.ZERO, Duration.ZERO);
        NodeUnderTest grantor = among(new NodeUnderTest(A, strategy), "{A, B, C}");
        grantor.look("{A, B} | {C}");

        List<Output> outputs = grantor.downing.denied(at(2_000));

        assertThat(only(Output.Down.class, outputs).get(0).decision().victims()).containsExactly(B, A);
    }

    @Test
    void every_message_is_understood() {
        node.look("{A, B, C}");

        assertThat(Message.class.getPermittedSubclasses())
                .containsExactlyInAnyOrder(Message.Renew.class, Message.Vote.class, Message.Recorded.class);
        assertThat(node.asks(B)).isNotEmpty();
        assertThat(node.votes(B, 1, GRANTED)).isNotEmpty();
        assertThat(node.told(B, new ClusterRecord(1, 7, new TreeSet<>(List.of(B, C)), List.of(A))))
                .isNotEmpty();
    }
}
