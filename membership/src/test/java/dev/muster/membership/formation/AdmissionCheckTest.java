package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AdmissionCheckTest {
    private static final long CLUSTER = 7;
    private static final NodeId MEMBER = new NodeId("a", 1, 1);
    private static final NodeId PREDECESSOR = new NodeId("b", 1, 2);
    private static final NodeId JOINER = new NodeId("b", 1, 3);

    private final FormationView view = new FormationView(JOINER, 0);
    private final AdmissionCheck joiner = new AdmissionCheck(JOINER, view, true, 0);
    private final AdmissionCheck member = new AdmissionCheck(MEMBER, new FormationView(MEMBER, 0), true, 0);
    private final SortedSet<NodeId> members = new TreeSet<>(List.of(MEMBER, PREDECESSOR));
    private final List<FormationOutput> outputs = new ArrayList<>();

    @BeforeEach
    void enable() {
        member.enable(true);
    }

    @Test
    void a_node_joins_only_after_every_live_member_has_replied() {
        NodeId other = new NodeId("c", 1, 4);
        seeMembers(true, MEMBER, other);
        members.remove(PREDECESSOR);

        assertThat(askMember(true)).isFalse();
        assertThat(joiner.silentMembersOf(CLUSTER)).containsExactly(other);
        joiner.onReply(other, new FormationMessage.AddressReply(CLUSTER, JOINER, 2), outputs);
        assertThat(askMember(true)).isTrue();
    }

    @Test
    void a_node_waits_for_a_live_member_that_it_has_not_heard_of() {
        seeMember(true);

        joiner.onReply(MEMBER, new FormationMessage.AddressReply(CLUSTER, JOINER, 2), outputs);

        assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isFalse();
        assertThat(outputs).contains(new FormationOutput.Send(MEMBER, new FormationMessage.AddressQuery(CLUSTER)));
    }

    @Test
    void a_member_without_enforced_leases_leaves_the_predecessor_to_pekko() {
        member.enable(false);
        seeMember(true);

        assertThat(askMember(true)).isTrue();
    }

    @Test
    void a_node_joins_only_after_its_predecessor_was_downed() {
        seeMember(true);
        assertThat(askMember(true)).isFalse();

        members.remove(PREDECESSOR);

        assertThat(askMember(true)).isTrue();
    }

    @Test
    void members_of_an_earlier_release_are_not_asked() {
        seeMember(false);

        assertThat(joiner.checkOrAsk(0, CLUSTER, outputs)).isTrue();
        assertThat(outputs).isEmpty();
    }

    @Test
    void the_joiner_sends_its_proof_to_the_members() {
        seeMember(true);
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
        seeMember(true);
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
            joiner.onReply(MEMBER, new FormationMessage.AddressReply(CLUSTER, holder, 1), outputs);
        }

        assertThat(outputs)
                .containsExactly(
                        new FormationOutput.CheckPredecessor(earlier),
                        new FormationOutput.CheckPredecessor(PREDECESSOR));
    }

    private void seeMember(boolean checksAddresses) {
        seeMembers(checksAddresses, MEMBER);
    }

    private void seeMembers(boolean checksAddresses, NodeId... nodes) {
        byte[] state = AdvertisedState.member(CLUSTER)
                .withChecksAddresses(checksAddresses)
                .toBytes();
        SortedMap<NodeId, AdvertisedState> peers = new TreeMap<>();
        List.of(nodes)
                .forEach(node -> peers.put(node, AdvertisedState.parse(state).orElseThrow()));
        view.updatePeers(0, peers);
    }

    private boolean askMember(boolean hasStore) {
        joiner.onReply(MEMBER, member.reply(CLUSTER, JOINER, members, hasStore), outputs);
        return joiner.checkOrAsk(0, CLUSTER, outputs);
    }
}
