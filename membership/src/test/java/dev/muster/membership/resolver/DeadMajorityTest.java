package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.D;
import static dev.muster.membership.resolver.DowningHarness.E;
import static dev.muster.membership.resolver.DowningHarness.only;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.nodelease.LeaseMessages;
import dev.muster.membership.record.ClusterRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests when A evicts a dead majority from the cluster record. A has a lease at the start of each test. */
class DeadMajorityTest {
    private final DowningHarness node = new DowningHarness();
    private long millis;

    @Test
    void the_last_of_three_evicts_the_others() {
        start("{A, B, C}", A, B, C);

        assertThat(writes(kill(B, C))).containsExactly(record(2, List.of(A), List.of(B, C)));
    }

    @Test
    void a_death_that_is_proven_after_the_lease_has_expired_allows_no_eviction() {
        start("{A, B, C}", A, B, C);
        node.voting.clear();
        node.tried(B, PortStatus.REFUSED_DIRECTLY);
        run(3_000);
        storeReturns(record(1, List.of(A, B, C), List.of()));

        assertThat(writes(kill(C))).isEmpty();
    }

    @Test
    void a_silent_member_prevents_the_eviction() {
        start("{A, B, C, D, E}", A, B, C, D, E);
        node.voting.clear();

        assertThat(writes(kill(C, D, E))).isEmpty();
    }

    @Test
    void a_survivor_that_reports_no_outlived_members_prevents_the_eviction() {
        start("{A, B, C, D, E}", A, B, C, D, E);

        assertThat(writes(kill(C, D, E))).isEmpty();
    }

    @Test
    void two_of_five_evict_the_others_once_both_have_outlived_them() {
        start("{A, B, C, D, E}", A, B, C, D, E);
        List<LeaseMessage.Renew> renewals = renewals(kill(C, D, E));
        List<NodeId> dead = List.of(C, D, E);
        LeaseMessage.Vote vote = LeaseMessages.vote(
                renewals.get(renewals.size() - 1).number(),
                LeaseMessage.Grant.GRANTED,
                dead.stream().map(member -> new RemainingLease(member, 0)).toList(),
                1,
                dead,
                0);

        List<DowningOutput> outputs = node.downing.receive(DowningHarness.at(millis), B, vote);

        assertThat(writes(outputs)).containsExactly(record(2, List.of(A, B), dead));
    }

    @Test
    void a_suspension_invalidates_the_proof() {
        start("{A, B, C}", A, B, C);
        node.voting.clear();
        node.tried(B, PortStatus.REFUSED_DIRECTLY);
        node.tried(C, PortStatus.REFUSED_DIRECTLY);
        node.suspended();

        List<DowningOutput> outputs = storeReturns(record(2, List.of(A, B, C), List.of()));

        assertThat(writes(outputs)).isEmpty();
    }

    @Test
    void members_that_stop_voting_are_probed_while_the_lease_lasts() {
        start("{A, B, C}", A, B, C);
        node.voting.clear();

        List<DowningOutput> outputs = run(1_500);

        assertThat(only(DowningOutput.ProbePort.class, outputs))
                .extracting(DowningOutput.ProbePort::node)
                .containsExactly(B, C);
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_new_record_withdraws_an_unacknowledged_decision_about_a_silent_member() {
        start("{A, B, C}", A, B, C);
        node.voting.remove(C);
        node.look("{A, B} | {C}");
        run(2_500);
        node.voting.clear();
        assertThat(lastClaims(run(1_000))).containsExactly(new Claim(C, Claim.Kind.FENCED));

        List<DowningOutput> outputs = storeReturns(record(2, List.of(A, B, C), List.of(D)));

        assertThat(lastClaims(outputs)).containsExactly(new Claim(C, Claim.Kind.UNREACHABLE));
    }

    private void start(String sketch, NodeId... members) {
        node.voting.addAll(List.of(members));
        node.look(sketch);
        node.attachStore(record(1, List.of(members), List.of()));
        run(500);
        assertThat(node.isEntitled()).isTrue();
    }

    private List<DowningOutput> kill(NodeId... members) {
        List<DowningOutput> outputs = new ArrayList<>();
        node.voting.removeAll(List.of(members));
        for (NodeId member : members) {
            outputs.addAll(node.tried(member, PortStatus.REFUSED_DIRECTLY));
        }
        outputs.addAll(run(1_000));
        return outputs;
    }

    private List<DowningOutput> run(long passedMillis) {
        millis += passedMillis;
        return node.run(passedMillis);
    }

    private List<DowningOutput> storeReturns(ClusterRecord record) {
        return node.downing.onStoreReply(DowningHarness.at(millis), record);
    }

    private static ClusterRecord record(long revision, List<NodeId> voters, List<NodeId> out) {
        return new ClusterRecord(revision, 7, new TreeSet<>(voters), out);
    }

    private static List<ClusterRecord> writes(List<DowningOutput> outputs) {
        return only(DowningOutput.WriteRecord.class, outputs).stream()
                .map(DowningOutput.WriteRecord::next)
                .toList();
    }

    private static List<LeaseMessage.Renew> renewals(List<DowningOutput> outputs) {
        return only(DowningOutput.Send.class, outputs).stream()
                .map(DowningOutput.Send::message)
                .filter(LeaseMessage.Renew.class::isInstance)
                .map(LeaseMessage.Renew.class::cast)
                .toList();
    }

    private static List<Claim> lastClaims(List<DowningOutput> outputs) {
        List<LeaseMessage.Renew> renewals = renewals(outputs);
        return renewals.get(renewals.size() - 1).claims();
    }
}
