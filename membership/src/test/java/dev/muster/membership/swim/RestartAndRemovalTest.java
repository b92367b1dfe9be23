package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.BIRTH_MILLIS;
import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.changes;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.only;
import static dev.muster.membership.swim.SwimHarness.run;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a restarted node replaces the previous node at its address, and that removal is permanent. */
class RestartAndRemovalTest {
    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final NodeId LATER = run(2, 222);

    private final SwimHarness node = new SwimHarness();

    private static MemberState removed(int number) {
        return alive(number).withFinalStatus(Status.REMOVED);
    }

    @Test
    void gossip_about_another_uid_pings_the_address_and_changes_nothing_until_the_ack() {
        node.among(2, 3);

        List<SwimOutput> outputs = List.copyOf(node.hear(3, MemberState.alive(LATER, 5_000)));
        node.hear(3, MemberState.alive(LATER, 5_000));

        assertThat(sends(SwimMessage.Ping.class, outputs)).hasSize(1);
        SwimOutput.Send ping = sends(SwimMessage.Ping.class, outputs).get(0);
        assertThat(message(SwimMessage.Ping.class, ping).target()).isEqualTo(run(2, NodeId.ANY_RUN));
        assertThat(sends(SwimMessage.Ping.class, node.outputs))
                .as("once a period")
                .hasSize(1);
        assertThat(changes(node.outputs)).isEmpty();
        assertThat(node.belief(2)).isEqualTo(alive(2));
    }

    @ParameterizedTest(name = "born at {0} ms by its own clock")
    @ValueSource(longs = {1, 5_000})
    void an_ack_from_a_new_uid_removes_the_node_known_at_that_address(long birthMillis) {
        node.among(2, 3);
        MemberState later = MemberState.alive(LATER, birthMillis);

        List<SwimOutput> outputs = verified(LATER, later);

        assertThat(changes(outputs))
                .containsExactly(
                        new SwimOutput.MemberChanged(Optional.of(alive(2)), removed(2)),
                        new SwimOutput.MemberChanged(Optional.empty(), later));
        assertThat(node.swim.findNodeAt(new ContactPoint("node-2", 7_000))).contains(LATER);
        assertThat(sends(SwimMessage.Gossip.class, node.run(Duration.ofMillis(300))))
                .isNotEmpty()
                .allSatisfy(send -> assertThat(send.packet().gossip()).contains(removed(2), later));
    }

    @Test
    void a_gossiped_uid_is_removed_if_another_uid_answers_at_its_address() {
        node.among(2, 3);

        verified(node(2), MemberState.alive(LATER, 5_000));

        assertThat(node.belief(2)).isEqualTo(alive(2));
        assertThat(node.swim.find(LATER).orElseThrow().status()).isEqualTo(Status.REMOVED);
    }

    @Test
    void a_replaced_node_that_sends_a_packet_receives_its_tombstone() {
        node.among(2, 3);
        verified(LATER, MemberState.alive(LATER, 5_000));

        List<SwimOutput> outputs = node.receive(2, new SwimMessage.Ping(5, SELF));

        assertThat(outputs)
                .containsExactly(new SwimOutput.Send(
                        node(2), new Packet(SELF, 0, new SwimMessage.Gossip(), List.of(removed(2)))));
        assertThat(node.receive(2, new SwimMessage.Ping(6, SELF)))
                .as("once a period")
                .isEmpty();
        assertThat(node.swim.count(SwimCounter.STALE_FACTS)).isEqualTo(2);
    }

    @Test
    void a_packet_from_another_uid_also_triggers_a_ping_of_the_address() {
        node.among(2, 3);

        List<SwimOutput> outputs = node.receive(LATER, 0, new SwimMessage.Gossip());

        assertThat(sends(SwimMessage.Ping.class, outputs)).hasSize(1);
        assertThat(node.belief(2)).isEqualTo(alive(2));
    }

    /** Gossips {@code doubted} to the node and has {@code answering} acknowledge the resulting ping to that address. */
    private List<SwimOutput> verified(NodeId answering, MemberState doubted) {
        SwimOutput.Send ping = sends(SwimMessage.Ping.class, List.copyOf(node.hear(3, doubted)))
                .get(0);
        long sequence = message(SwimMessage.Ping.class, ping).sequence();
        node.forget();
        MemberState introduction = answering.equals(doubted.node()) ? doubted : alive(2);
        return List.copyOf(node.receive(
                answering,
                0,
                new SwimMessage.Ack(sequence, answering, Optional.of(new RecipientStatus(Status.ALIVE, 0)), 0),
                introduction));
    }

    @Test
    void an_unreachable_update_about_a_newer_uid_changes_nothing() {
        node.among(2, 3);

        node.hear(
                3,
                MemberState.alive(LATER, 5_000)
                        .suspectedBy(SuspectingNodes.of(4))
                        .asUnreachable());

        assertThat(node.belief(2)).isEqualTo(alive(2));
    }

    @Test
    void a_final_status_of_another_uid_adds_a_tombstone_and_keeps_the_known_node() {
        node.among(2, 3);

        node.hear(3, MemberState.alive(LATER, 5_000).withFinalStatus(Status.LEFT));

        assertThat(node.belief(2)).isEqualTo(alive(2));
        assertThat(node.swim.find(LATER))
                .contains(MemberState.alive(LATER, 5_000).withFinalStatus(Status.LEFT));
    }

    /**
     * {@code NodeReplaced} is firsthand evidence, so the old node is removed without suspicion and regardless of
     * wall-clock start times.
     */
    @ParameterizedTest(name = "born at {0} ms")
    @ValueSource(longs = {1, 5_000})
    void a_probe_answered_by_another_uid_replaces_the_old_node_immediately(long birthMillis) {
        node.knowing(2);
        SwimOutput.Send ping = node.nextProbe();
        MemberState later = MemberState.alive(LATER, birthMillis);

        node.receive(
                LATER,
                0,
                new SwimMessage.NodeReplaced(
                        message(SwimMessage.Ping.class, ping).sequence(), node(2)),
                later);

        assertThat(node.belief(2)).isEqualTo(removed(2));
        assertThat(node.swim.find(LATER)).contains(later);
        assertThat(changes(node.outputs))
                .extracting(change -> change.after().status())
                .containsExactly(Status.REMOVED, Status.ALIVE);
    }

    @Test
    void ignores_node_replaced_if_unsolicited_or_from_another_address() {
        node.knowing(2, 3);
        SwimOutput.Send ping = node.nextProbe();
        long sequence = message(SwimMessage.Ping.class, ping).sequence();
        NodeId target = ping.to();
        NodeId elsewhere = run(44, 44);

        node.receive(run((int) target.uid(), 222), 0, new SwimMessage.NodeReplaced(sequence + 1, target));
        node.receive(elsewhere, 0, new SwimMessage.NodeReplaced(sequence, target));

        assertThat(node.swim.find(target).orElseThrow().status()).isEqualTo(Status.ALIVE);
    }

    @Test
    void ignores_a_report_that_it_has_been_replaced_itself() {
        node.knowing(2);
        SwimOutput.Send ping = SwimHarness.sends(
                        SwimMessage.Ping.class, node.receive(2, new SwimMessage.IndirectPing(5, SELF)))
                .get(0);

        node.receive(
                run(OWN, 999),
                0,
                new SwimMessage.NodeReplaced(
                        message(SwimMessage.Ping.class, ping).sequence(), SELF));

        assertThat(node.swim.collectionSizes().tombstones()).isZero();
    }

    @Test
    void a_ping_for_an_earlier_uid_is_answered_with_node_replaced_and_own_state() {
        node.knowing(2);

        List<SwimOutput> outputs = node.receive(2, new SwimMessage.Ping(5, run(OWN, 999)));

        assertThat(outputs)
                .containsExactly(new SwimOutput.Send(
                        node(2),
                        new Packet(SELF, 0, new SwimMessage.NodeReplaced(5, run(OWN, 999)), List.of(alive(OWN)))));
    }

    @Test
    void a_ping_for_any_uid_is_answered_with_own_state() {
        node.knowing(2);

        List<SwimOutput> outputs = node.receive(2, new SwimMessage.Ping(5, new ContactPoint("node-1", 7_000).anyRun()));

        assertThat(outputs)
                .singleElement()
                .satisfies(output ->
                        assertThat(((SwimOutput.Send) output).packet().gossip()).contains(alive(OWN)));
    }

    /** A suspicion of another uid at this node's address does not apply to this node. */
    @Test
    void an_earlier_uid_at_the_own_address_gets_a_tombstone_and_is_not_refuted() {
        node.among(2, 3);
        MemberState earlier = MemberState.alive(run(OWN, 999), 10).aliveAt(3);

        node.hear(2, earlier.suspectedBy(SuspectingNodes.of(2)));

        assertThat(node.swim.incarnation()).isZero();
        assertThat(node.swim.find(run(OWN, 999))).contains(earlier.withFinalStatus(Status.REMOVED));
        assertThat(sends(SwimMessage.Gossip.class, node.run(PERIOD)))
                .flatExtracting(send -> send.packet().gossip())
                .contains(earlier.withFinalStatus(Status.REMOVED));
    }

    @Test
    void any_other_uid_at_the_own_address_is_removed_regardless_of_its_start_time() {
        node.among(2, 3);

        node.hear(2, MemberState.alive(run(OWN, 999), BIRTH_MILLIS + 5_000));

        assertThat(node.swim.find(run(OWN, 999)).orElseThrow().status()).isEqualTo(Status.REMOVED);
    }

    @Test
    void without_the_uid_rule_nodes_with_the_same_address_are_treated_as_one() {
        SwimHarness plain = new SwimHarness(
                        SwimSettings.lan(), EnumSet.complementOf(EnumSet.of(SwimRule.DISTINGUISH_UIDS)), 1, 0)
                .among(2, 3);

        plain.hear(2, MemberState.alive(run(OWN, 999), 10).suspectedBy(SuspectingNodes.of(2)));

        assertThat(plain.swim.incarnation()).isEqualTo(1);
    }

    /**
     * The final status is {@code LEFT} if the node had announced that it was leaving, and {@code REMOVED} otherwise.
     */
    @ParameterizedTest(name = "leaving {0} => {1}")
    @CsvSource({"false, REMOVED", "true, LEFT"})
    void removal_by_the_cluster_is_permanent(boolean isLeaving, Status end) {
        node.among(2, 3);
        MemberState held = isLeaving ? alive(2).asLeaving() : alive(2);
        node.hear(3, held);

        List<SwimOutput> outputs = List.copyOf(node.keep(node.swim.remove(node.nowNanos, node(2))));

        assertThat(outputs).containsExactly(new SwimOutput.MemberChanged(Optional.of(held), held.withFinalStatus(end)));
        node.hear(3, alive(2, 50));
        node.receive(node(2), 60, new SwimMessage.Gossip(), alive(2, 60));
        assertThat(node.belief(2).status()).isEqualTo(end);
        assertThat(node.swim.memberStates()).extracting(MemberState::node).containsExactly(SELF, node(3));
        assertThat(node.swim.findNodeAt(node(2).contactPoint())).isEmpty();
    }

    @Test
    void removing_a_node_twice_or_an_unknown_node_emits_no_event() {
        node.among(2, 3);

        assertThat(node.swim.remove(node.nowNanos, node(9))).isEmpty();
        assertThat(node.swim.remove(node.nowNanos, node(9))).isEmpty();
        assertThat(node.belief(9).status()).isEqualTo(Status.REMOVED);
    }

    /** The leaving flag is sent directly to ceil(log2(n + 1)) + K members and also spreads by gossip. */
    @Test
    void leaving_is_sent_to_several_members_immediately_and_gossiped() {
        node.among(2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13);

        List<SwimOutput> outputs = node.keep(node.swim.leave(node.nowNanos));

        assertThat(outputs)
                .hasSize(8)
                .allMatch(output -> ((SwimOutput.Send) output)
                        .packet()
                        .gossip()
                        .equals(List.of(alive(OWN).asLeaving())));
        assertThat(node.swim.leave(node.nowNanos)).as("said once").isEmpty();
        assertThat(sends(SwimMessage.Gossip.class, node.run(Duration.ofMillis(300))))
                .isNotEmpty()
                .allSatisfy(send ->
                        assertThat(send.packet().gossip()).contains(alive(OWN).asLeaving()));
    }

    @Test
    void a_leaving_node_still_refutes_and_keeps_its_leaving_flag() {
        node.among(2, 3);
        node.swim.leave(node.nowNanos);

        node.hear(2, suspect(OWN, 0, 2));

        assertThat(node.swim.find(SELF)).contains(alive(OWN, 1).asLeaving());
    }

    @Test
    void a_node_removed_from_the_cluster_announces_that_it_left() {
        node.among(2, 3);
        node.swim.leave(node.nowNanos);

        List<SwimOutput> outputs = node.swim.remove(node.nowNanos, SELF);

        assertThat(outputs)
                .hasSize(2)
                .allMatch(output -> ((SwimOutput.Send) output)
                        .packet()
                        .gossip()
                        .equals(List.of(alive(OWN).asLeaving().withFinalStatus(Status.LEFT))));
    }

    @Test
    void a_node_reported_as_removed_emits_expelled_once() {
        node.among(2, 3);
        MemberState gone = removed(OWN);

        node.hear(2, gone);
        node.hear(3, gone);

        assertThat(only(SwimOutput.Expelled.class, node.outputs)).containsExactly(new SwimOutput.Expelled(gone));
    }

    @Test
    void a_node_that_stops_before_it_has_joined_is_not_expelled_by_the_echo_of_its_departure() {
        node.among(2, 3);
        node.swim.remove(node.nowNanos, node.swim.self());

        node.hear(2, alive(OWN).withFinalStatus(Status.LEFT));

        assertThat(only(SwimOutput.Expelled.class, node.outputs)).isEmpty();
    }

    @Test
    void a_leaving_node_is_not_expelled_by_its_own_left_status() {
        node.among(2, 3);
        node.swim.leave(node.nowNanos);

        node.hear(2, alive(OWN).asLeaving().withFinalStatus(Status.LEFT));
        assertThat(only(SwimOutput.Expelled.class, node.outputs)).isEmpty();

        node.hear(2, removed(OWN));
        assertThat(only(SwimOutput.Expelled.class, node.outputs)).hasSize(1);
    }

    @Test
    void tombstones_are_kept_for_24_hours() {
        Duration minute = Duration.ofMinutes(1);
        SwimSettings slow = new SwimSettings(
                new SwimSettings.Probe(minute, PERIOD, PERIOD, 3),
                new SwimSettings.Suspicion(minute.multipliedBy(2), 6, 3),
                new SwimSettings.Gossip(minute, 3, 3, 1_400),
                new SwimSettings.Exchange(
                        minute, minute, SwimSettings.lan().exchange().tombstoneLife()));
        SwimHarness patient = new SwimHarness(slow).among(2, 3);
        patient.swim.remove(patient.nowNanos, node(2));

        patient.run(Duration.ofHours(24));
        assertThat(patient.belief(2).status()).isEqualTo(Status.REMOVED);

        patient.run(Duration.ofMinutes(2));
        assertThat(patient.swim.find(node(2))).isEmpty();
    }

    @Test
    void without_tombstones_stale_gossip_resurrects_a_removed_node() {
        SwimHarness plain = new SwimHarness(
                        SwimSettings.lan(), EnumSet.complementOf(EnumSet.of(SwimRule.TOMBSTONES)), 1, 0)
                .among(2, 3);
        plain.swim.remove(plain.nowNanos, node(2));

        plain.hear(3, alive(2));

        assertThat(plain.belief(2)).isEqualTo(alive(2));
    }
}
