package dev.muster.membership.resolver;

import static dev.muster.membership.nodelease.LeaseMessage.Grant.DENIED;
import static dev.muster.membership.nodelease.LeaseMessage.Grant.GRANTED;
import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.claim;
import static dev.muster.membership.resolver.DowningHarness.vote;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.PartitionSketch;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.exit.ExitHints;
import dev.muster.membership.nodelease.LeaseGrantor;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.nodelease.LeaseMessages;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests how A responds to lease renewals from B and C. Times are in nanoseconds, and a lease has certainly expired 3.5
 * s after its grant.
 */
class LeaseGrantorTest {
    private static final long GRANT_NANOS = 3_500 * DowningHarness.MILLIS;

    private final DeadMemberTracker deadMembers = new DeadMemberTracker(10);
    private final ExitHints exitHints = new ExitHints(DowningSettings.lan());
    private final LeaseGrantor grantor = new LeaseGrantor(
            A,
            deadMembers,
            exitHints,
            new RecordedVoters(A, PlantedFaults.NONE),
            new RecordConfirmation(0),
            DowningSettings.lan(),
            PlantedFaults.NONE,
            0);
    private final SortedMap<NodeId, Long> numbers = new TreeMap<>();
    private final SortedSet<NodeId> out = new TreeSet<>();
    private Picture picture = Picture.EMPTY;

    private void look(long now, String sketch) {
        PartitionSketch drawn = PartitionSketch.of(sketch);
        SortedSet<Accusation> accusations = new TreeSet<>();
        drawn.seenByFirst().unreachable().forEach(accused -> accusations.add(new Accusation(A, accused)));
        Picture next = new Picture(
                drawn.census(),
                accusations,
                Collections.emptySortedSet(),
                Collections.emptySortedMap(),
                Isolation.CONNECTED);
        grantor.onViewChanged(now, picture, next);
        picture = next;
    }

    private List<DowningOutput> asks(long now, NodeId from, Claim... claims) {
        List<DowningOutput> outputs = new ArrayList<>();
        long number = numbers.merge(from, 1L, Long::sum);
        grantor.onRenewal(
                now,
                from,
                LeaseMessages.renew(number, List.of(claims)),
                out,
                (to, vote) -> outputs.add(new DowningOutput.Send(to, vote)));
        return outputs;
    }

    @Test
    void a_vote_grants_the_lease_and_reports_the_remaining_lease_of_a_claimed_member() {
        asks(1_000, C);

        assertThat(asks(1_030, B, claim(C, Claim.Kind.UNREACHABLE)))
                .containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, GRANT_NANOS - 30)));
        assertThat(asks(1_030, C)).containsExactly(vote(C, 2, DENIED));
    }

    @Test
    void a_renewal_in_the_name_of_this_node_is_ignored() {
        assertThat(asks(0, A, claim(C, Claim.Kind.UNREACHABLE))).isEmpty();
        assertThat(asks(0, C)).containsExactly(vote(C, 1, GRANTED));
    }

    @Test
    void an_old_renewal_is_not_answered() {
        asks(0, B);
        numbers.put(B, 0L);

        assertThat(asks(0, B)).isEmpty();
    }

    @Test
    void a_change_of_the_voters_counts_as_a_grant_to_all() {
        look(1_000, "{A, B, C}");

        assertThat(asks(1_040, B, claim(C, Claim.Kind.UNREACHABLE)))
                .containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, GRANT_NANOS - 40)));
    }

    @Test
    void a_claim_ends_when_it_is_withdrawn() {
        asks(0, B, claim(C, Claim.Kind.UNREACHABLE));
        assertThat(asks(100 * GRANT_NANOS, C)).containsExactly(vote(C, 1, DENIED));

        asks(100 * GRANT_NANOS, B);

        assertThat(asks(100 * GRANT_NANOS, C)).containsExactly(vote(C, 2, GRANTED));
    }

    @Test
    void a_claim_ends_when_the_claimant_is_removed() {
        asks(0, B, claim(C, Claim.Kind.UNREACHABLE));

        grantor.retainMembers(List.of(A, C));

        assertThat(asks(0, C)).containsExactly(vote(C, 1, GRANTED));
    }

    @Test
    void a_claimed_member_may_withdraw_claims_but_not_make_new_ones() {
        asks(0, C, claim(B, Claim.Kind.UNREACHABLE));

        assertThat(asks(0, B, claim(C, Claim.Kind.UNREACHABLE))).containsExactly(vote(B, 1, DENIED));
        assertThat(asks(0, C)).containsExactly(vote(C, 2, GRANTED));
    }

    @Test
    void a_victim_inherited_from_a_removed_member_gets_no_lease() {
        out.add(C);

        assertThat(asks(0, C, claim(B, Claim.Kind.UNREACHABLE))).containsExactly(vote(C, 1, DENIED));
        assertThat(asks(0, B)).containsExactly(vote(B, 1, GRANTED));
    }

    @Test
    void a_voter_probes_the_port_itself_before_it_accepts_a_claim_of_death() {
        asks(0, C);
        assertThat(asks(0, B, claim(C, Claim.Kind.DEAD))).containsExactly(vote(B, 1, GRANTED));
        assertThat(deadMembers.startProbes(0, false, true)).containsExactly(C);
        deadMembers.onProbeResult(0, C, PortStatus.REFUSED_DIRECTLY);

        List<DowningOutput> outputs = new ArrayList<>();
        grantor.onDeathConfirmed(0, C, out, (to, vote) -> outputs.add(new DowningOutput.Send(to, vote)));

        assertThat(outputs).containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, 0)));
    }

    @Test
    void an_unreachable_exiting_member_gets_no_more_leases() {
        look(0, "{A, B, C!}");
        assertThat(asks(0, C)).containsExactly(vote(C, 1, GRANTED));

        look(0, "{A, B} | {C!}");

        assertThat(asks(0, C)).containsExactly(vote(C, 2, DENIED));
    }
}
