package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdmissionCheckTest {
    private static final long CLUSTER = 7;
    private static final NodeId MEMBER = new NodeId("a", 1, 1);
    private static final NodeId PREDECESSOR = new NodeId("b", 1, 2);
    private static final NodeId JOINER = new NodeId("b", 1, 3);

    private static final long MAX_ROUND_TRIP = 3_000_000_000L;

    private final FormationView view = new FormationView(JOINER, 0);
    private final AdmissionCheck joiner = new AdmissionCheck(context(JOINER, true), view);
    private AdmissionCheck member = new AdmissionCheck(context(MEMBER, true), new FormationView(MEMBER, 0));
    private final SortedSet<NodeId> members = new TreeSet<>(List.of(MEMBER, PREDECESSOR));
    private final List<FormationOutput> outputs = new ArrayList<>();

    private static FormationContext context(NodeId self, boolean isLeaseEnforced) {
        FormationSettings settings = FormationSettings.lan(new ContactSource.Dns("nodes", 1), 2);
        return new FormationContext(
                self, 0, 0, settings, Duration.ZERO, Duration.ofSeconds(4), 1, isLeaseEnforced, PlantedFaults.NONE);
    }

    @Test
    void a_node_joins_only_after_every_live_member_has_replied() {
        NodeId other = new NodeId("c", 1, 4);
        seeMembers(MEMBER, other);
        members.remove(PREDECESSOR);

        assertThat(askMember(true)).isFalse();
        assertThat(joiner.silentMembersOf(CLUSTER)).containsExactly(other);
        joiner.onReply(0, other, new FormationMessage.AddressReply(CLUSTER, JOINER, 2, 0), outputs);
        assertThat(askMember(true)).isTrue();
    }

    @Test
    void a_joiner_asks_further_members_as_the_first_ones_reply() {
        NodeId[] many = IntStream.range(0, 40)
                .mapToObj(index -> new NodeId("m", 1 + index, 1))
                .toArray(NodeId[]::new);
        seeMembers(many);

        joiner.checkOrAsk(0, CLUSTER, outputs);
        joiner.checkOrAsk(0, CLUSTER, outputs);
        assertThat(outputs).hasSize(8);

        boolean mayJoin = false;
        for (NodeId next : many) {
            assertThat(outputs).contains(new FormationOutput.Send(next, new FormationMessage.AddressQuery(CLUSTER, 0)));
            joiner.onReply(0, next, new FormationMessage.AddressReply(CLUSTER, JOINER, many.length, 0), outputs);
            mayJoin = joiner.checkOrAsk(0, CLUSTER, outputs);
        }
        assertThat(mayJoin).isTrue();
        assertThat(outputs).hasSize(many.length);
    }

    @Test
    void a_late_reply_counts_only_if_the_member_has_no_lease_either() {
        FormationMessage.AddressReply reply = new FormationMessage.AddressReply(CLUSTER, JOINER, 1, 1);
        for (AdvertisedState.LeaseStatus lease :
                List.of(AdvertisedState.LeaseStatus.VALID, AdvertisedState.LeaseStatus.NONE)) {
            AdvertisedState state = new AdvertisedState(AdvertisedState.Kind.MEMBER, CLUSTER, lease, 0, false);
            view.updatePeers(0, new TreeMap<>(Map.of(MEMBER, state)));

            joiner.onReply(1 + MAX_ROUND_TRIP, MEMBER, reply, outputs);

            assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isEqualTo(lease == AdvertisedState.LeaseStatus.NONE);
        }
    }

    @Test
    void a_reply_that_an_outage_has_held_back_does_not_count() {
        joiner.onReply(1 + MAX_ROUND_TRIP, MEMBER, new FormationMessage.AddressReply(CLUSTER, JOINER, 1, 1), outputs);
        seeMembers(MEMBER);

        assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isFalse();
    }

    @Test
    void a_node_that_had_to_wait_asks_again_whether_its_address_is_free() {
        NodeId other = new NodeId("c", 1, 4);
        seeMembers(MEMBER, other);
        members.remove(PREDECESSOR);
        assertThat(askMember(true)).isFalse();

        joiner.onReply(0, other, new FormationMessage.AddressReply(CLUSTER, PREDECESSOR, 2, 0), outputs);

        assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isFalse();
        assertThat(joiner.predecessor()).contains(PREDECESSOR);
    }

    @Test
    void a_node_waits_for_a_live_member_that_it_has_not_heard_of() {
        seeMembers(MEMBER);

        joiner.onReply(0, MEMBER, new FormationMessage.AddressReply(CLUSTER, JOINER, 2, 0), outputs);

        assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isFalse();
        assertThat(outputs).contains(new FormationOutput.Send(MEMBER, new FormationMessage.AddressQuery(CLUSTER, 0)));
    }

    @Test
    void a_member_without_enforced_leases_leaves_the_predecessor_to_pekko() {
        member = new AdmissionCheck(context(MEMBER, false), new FormationView(MEMBER, 0));
        seeMembers(MEMBER);

        assertThat(askMember(true)).isTrue();
    }

    @Test
    void a_node_joins_only_after_its_predecessor_was_downed() {
        seeMembers(MEMBER);
        assertThat(askMember(true)).isFalse();

        members.remove(PREDECESSOR);

        assertThat(askMember(true)).isTrue();
    }

    @Test
    void the_joiner_sends_its_proof_to_the_members() {
        seeMembers(MEMBER);
        askMember(true);

        joiner.onPredecessorExited(0, PREDECESSOR);
        joiner.checkOrAsk(0, CLUSTER, outputs);

        assertThat(outputs)
                .containsSubsequence(
                        new FormationOutput.CheckPredecessor(PREDECESSOR),
                        new FormationOutput.Send(MEMBER, new FormationMessage.ExitProof(CLUSTER, PREDECESSOR)));
    }

    @Test
    void a_proof_admits_the_joiner_only_to_a_cluster_without_a_store() {
        seeMembers(MEMBER);
        assertThat(askMember(false)).isFalse();

        member.onExitProof(PREDECESSOR, members, outputs);

        assertThat(outputs).contains(new FormationOutput.ReportExit(PREDECESSOR));
        assertThat(askMember(true)).isFalse();
        assertThat(askMember(false)).isTrue();
    }

    @Test
    void members_that_name_different_predecessors_cause_one_check_of_each() {
        NodeId earlier = new NodeId("b", 1, 1);

        for (NodeId holder : List.of(earlier, PREDECESSOR, earlier, PREDECESSOR)) {
            joiner.onReply(0, MEMBER, new FormationMessage.AddressReply(CLUSTER, holder, 1, 0), outputs);
        }

        assertThat(outputs)
                .containsExactly(
                        new FormationOutput.CheckPredecessor(earlier),
                        new FormationOutput.CheckPredecessor(PREDECESSOR));
    }

    private void seeMembers(NodeId... nodes) {
        byte[] state = AdvertisedState.member(CLUSTER).toBytes();

        SortedMap<NodeId, AdvertisedState> peers = new TreeMap<>();
        List.of(nodes)
                .forEach(node -> peers.put(node, AdvertisedState.parse(state).orElseThrow()));
        view.updatePeers(0, peers);
    }

    private boolean askMember(boolean hasStore) {
        joiner.onReply(
                0,
                MEMBER,
                member.reply(new FormationMessage.AddressQuery(CLUSTER, 0), JOINER, members, hasStore),
                outputs);
        return joiner.checkOrAsk(0, CLUSTER, outputs);
    }
}
