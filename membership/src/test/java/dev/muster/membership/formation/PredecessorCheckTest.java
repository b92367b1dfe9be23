package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PredecessorCheckTest {
    private static final long CLUSTER = 7;
    private static final NodeId MEMBER = new NodeId("a", 1, 1);
    private static final NodeId PREDECESSOR = new NodeId("b", 1, 2);
    private static final NodeId JOINER = new NodeId("b", 1, 3);

    private final FormationView view = new FormationView(JOINER, 0);
    private final PredecessorCheck joiner = new PredecessorCheck(JOINER, view, 0);
    private final PredecessorCheck member = new PredecessorCheck(MEMBER, new FormationView(MEMBER, 0), 0);
    private final SortedSet<NodeId> members = new TreeSet<>(List.of(MEMBER, PREDECESSOR));
    private final List<FormationOutput> outputs = new ArrayList<>();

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
            joiner.onReply(new FormationMessage.AddressReply(CLUSTER, holder), outputs);
        }

        assertThat(outputs)
                .containsExactly(
                        new FormationOutput.CheckPredecessor(earlier),
                        new FormationOutput.CheckPredecessor(PREDECESSOR));
    }

    private void seeMember(boolean checksAddresses) {
        byte[] state = new AdvertisedState(
                        AdvertisedState.Kind.MEMBER, CLUSTER, AdvertisedState.LeaseStatus.UNKNOWN, checksAddresses)
                .toBytes();
        view.updatePeers(
                0, new TreeMap<>(Map.of(MEMBER, AdvertisedState.parse(state).orElseThrow())));
    }

    private boolean askMember(boolean hasStore) {
        joiner.onReply(
                new FormationMessage.AddressReply(CLUSTER, member.findAddressHolder(JOINER, members, hasStore)),
                outputs);
        return joiner.checkOrAsk(0, CLUSTER, outputs);
    }
}
