package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Ballot;
import dev.muster.membership.nodelease.LeaseMessage.Certificate;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.Poll;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordConfirmation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests A as a voter and a requester in a cluster of nine, whose second member is the collector. */
class LeasePollsTest {
    private final DowningHarness node = new DowningHarness();
    private final List<NodeId> roster = new ArrayList<>(List.of(A));
    private long round;

    @BeforeEach
    void formCluster() {
        for (int number = 1; number < 9; number++) {
            roster.add(new NodeId("n" + number, 1, number));
        }
        node.look(Census.of(roster.stream().map(id -> Voter.of(id, Phase.UP, 1)).toList()), new TreeSet<>());
        roster.subList(1, 9).forEach(member -> receive(member, new Ballot(1, false, 0, 0, List.of(), 0, 0)));
        node.sleep(5_000);
    }

    @Test
    void a_polled_lease_begins_one_interval_after_its_request() {
        long request = ballot(poll(null)).number();
        node.sleep(1_000);

        assertThat(poll(certificate(request, 5, 0))).contains(expiryAt(8_500));
    }

    @Test
    void a_polled_lease_never_begins_in_the_future() {
        long request = ballot(poll(null)).number();
        node.sleep(100);

        assertThat(poll(certificate(request, 5, 0))).contains(expiryAt(8_100));
    }

    @Test
    void a_second_certificate_for_a_request_does_not_delay_its_lease_again() {
        long request = ballot(poll(null)).number();
        node.sleep(1_000);
        poll(certificate(request, 4, 0));

        assertThat(poll(certificate(request, 5, 0))).contains(expiryAt(8_500));
    }

    @Test
    void a_certificate_gives_no_lease_without_a_quorum_or_from_voters_with_a_newer_record() {
        long request = ballot(poll(null)).number();

        poll(certificate(request, 4, 0));
        poll(certificate(request, 9, 1));

        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_certificate_from_voters_with_a_newer_record_counts_once_that_record_arrives() {
        ClusterRecord first = ClusterRecord.NONE.next(7, new TreeSet<>(roster), List.of());
        node.told(roster.get(1), first);
        poll(new Certificate(ballot(poll(null)).number(), first(9), 2, RecordConfirmation.VALIDITY_NANOS));
        node.run(100);
        assertThat(node.isEntitled()).isFalse();

        node.told(roster.get(1), first.next(7, first.voters(), List.of()));
        node.run(100);

        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_member_asks_another_collector_before_late_polls_have_used_up_its_lease() {
        long first = ballot(poll(null)).number();
        node.sleep(200);
        List<DowningOutput> answer = poll(certificate(first, 9, 0));
        node.sleep(1_500);
        poll(certificate(ballot(answer).number(), 9, 0));

        assertThat(node.run(600)).noneMatch(LeasePollsTest::isPartOfPoll);
        assertThat(node.run(500)).anyMatch(LeasePollsTest::isPartOfPoll);
        assertThat(node.isEntitled()).isTrue();
    }

    private static boolean isPartOfPoll(DowningOutput output) {
        return output instanceof DowningOutput.Send send
                && (send.message() instanceof Ballot || send.message() instanceof Poll);
    }

    @Test
    void a_certificate_for_a_request_from_before_a_suspension_gives_no_lease() {
        long request = ballot(poll(null)).number();

        node.suspended();
        poll(certificate(request, 9, 0));

        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_polled_grant_covers_the_delay_of_its_lease_even_if_a_direct_grant_follows() {
        NodeId claimed = roster.get(8);
        poll(null);
        node.asks(claimed);

        assertThat(node.asks(roster.get(2), new Claim(claimed, Claim.Kind.UNREACHABLE)))
                .contains(DowningHarness.vote(
                        roster.get(2),
                        1,
                        LeaseMessage.Grant.GRANTED,
                        new RemainingLease(claimed, 3_500 * MILLIS * 7 / 6)));
    }

    @Test
    void a_ballot_denies_a_member_that_is_claimed_or_dead() {
        node.asks(roster.get(2), new Claim(roster.get(8), Claim.Kind.UNREACHABLE));
        node.ended(roster.get(7));

        assertThat(ballot(poll(null)).denied()).containsExactly(roster.get(7), roster.get(8));
    }

    @Test
    void a_poll_with_an_unknown_roster_gets_no_vote() {
        Ballot ballot = ballot(receive(roster.get(1), new Poll(9, 9, List.of(), first(9), 0, null)));

        assertThat(ballot.round()).isZero();
        assertThat(ballot.rosterVersion()).isZero();
    }

    private List<DowningOutput> poll(Certificate certificate) {
        return receive(roster.get(1), new Poll(++round, 1, roster, first(9), 0, certificate));
    }

    private List<DowningOutput> receive(NodeId from, LeaseMessage message) {
        return node.downing.receive(node.now(), from, message);
    }

    private static Certificate certificate(long request, int grantors, long recordRevision) {
        return new Certificate(request, first(grantors), recordRevision, 0);
    }

    private static BitSet first(int count) {
        return BitSet.valueOf(new long[] {(1L << count) - 1});
    }

    private static Ballot ballot(List<DowningOutput> outputs) {
        return (Ballot)
                DowningHarness.only(DowningOutput.Send.class, outputs).get(0).message();
    }

    private static DowningOutput expiryAt(long millis) {
        return new DowningOutput.LeaseExpiryChanged(DowningHarness.at(millis));
    }
}
