package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.MILLIS;
import static dev.muster.membership.resolver.DowningHarness.claim;
import static dev.muster.membership.resolver.DowningHarness.downs;
import static dev.muster.membership.resolver.DowningHarness.only;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessages;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what A concludes from a refused or closed connection. The lease lasts 3 s, and the guard is 500 ms. */
class ExitHintsTest {
    private final DowningHarness node = new DowningHarness();

    @Test
    void a_member_that_refuses_connections_is_downed_when_its_last_grant_expires() {
        node.startRecordedCluster("{A, B, C}");
        silence(C);

        node.tried(C, PortStatus.REFUSED);

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("CRASH C");
    }

    @Test
    void a_member_whose_address_vanishes_with_it_is_downed_as_fast() {
        node.startRecordedCluster("{A, B, C}");
        node.parted(C);
        silence(C); // Its last renewal arrives after the connection has closed.

        node.tried(C, PortStatus.INCONCLUSIVE);

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("CRASH C");
    }

    @Test
    void the_tie_break_in_a_cluster_of_two_adds_no_wait() {
        node.startRecordedCluster("{A, B}");
        silence(B);

        node.parted(B);

        assertThat(downs(node.run(3_400))).isEmpty();
        assertThat(downs(node.run(100))).containsExactly("CRASH B");
    }

    @Test
    void a_later_renewal_refutes_the_hint() {
        node.startRecordedCluster("{A, B, C}");
        node.tried(C, PortStatus.REFUSED);
        node.run(2_000);

        silence(C);

        assertThat(downs(node.run(10_000))).isEmpty();
    }

    @Test
    void refusals_do_not_let_a_minority_continue() {
        node.startRecordedCluster("{A, B, C}");
        node.voting.clear();

        node.tried(B, PortStatus.REFUSED);
        node.tried(C, PortStatus.REFUSED);

        assertThat(downs(node.run(10_000))).isEmpty();
        assertThat(node.stored.voters()).containsExactly(A, B, C);
        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_voter_accepts_the_claim_only_once_it_misses_renewals_and_then_keeps_it() {
        node.startRecordedCluster("{A, B, C}");
        node.asks(C);
        assertThat(voteOnClaim()).isEmpty();

        node.run(2_000);
        assertThat(voteOnClaim()).containsExactly(new LeaseMessage.RemainingLease(C, 1_500 * MILLIS));

        node.asks(C);
        assertThat(voteOnClaim()).containsExactly(new LeaseMessage.RemainingLease(C, 1_500 * MILLIS));
    }

    @Test
    void votes_for_an_earlier_node_at_the_same_address_grant_nothing() {

        node.look("{A, B, C}");

        node.downing.receive(node.now(), B, LeaseMessages.vote(1, LeaseMessage.Grant.GRANTED, List.of()));

        assertThat(node.isEntitled()).isFalse();
    }

    private List<LeaseMessage.RemainingLease> voteOnClaim() {
        List<DowningOutput> outputs = node.asks(B, claim(C, Claim.Kind.DEAD));
        return ((LeaseMessage.Vote)
                        only(DowningOutput.Send.class, outputs).get(0).message())
                .remainingLeases();
    }

    private void silence(NodeId member) {
        node.asks(member);
        node.voting.remove(member);
    }
}
