package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.nodelease.LeaseMessages;
import dev.muster.membership.resolver.DowningCandidates.StabilityTimer;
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

/**
 * Tests the components of {@link DowningStateMachine} for rules that are clearest in isolation. Times are in
 * nanoseconds.
 */
class DowningComponentsTest {
    private static final NodeId B = DowningHarness.B;
    private static final NodeId C = DowningHarness.C;

    private static SortedMap<NodeId, Claim.Kind> accused(NodeId node) {
        return new TreeMap<>(Map.of(node, Claim.Kind.UNREACHABLE));
    }

    @Test
    void a_vote_on_a_withdrawn_claim_does_not_count_for_a_later_claim() {
        ClaimTracker claimTracker = new ClaimTracker();
        claimTracker.replaceClaims(accused(C), 1);
        claimTracker.replaceClaims(new TreeMap<>(), 2);
        claimTracker.replaceClaims(accused(C), 3);

        claimTracker.onVote(0, B, LeaseMessages.vote(1, LeaseMessage.Grant.GRANTED, List.of(new RemainingLease(C, 0))));
        assertThat(claimTracker.votersWithExpiredGrants(0, C)).isEmpty();
        claimTracker.onVote(0, B, LeaseMessages.vote(3, LeaseMessage.Grant.GRANTED, List.of(new RemainingLease(C, 0))));
        assertThat(claimTracker.votersWithExpiredGrants(0, C)).containsExactly(B);
    }

    @Test
    void a_claim_loses_its_votes_when_its_kind_changes() {
        ClaimTracker claimTracker = new ClaimTracker();
        claimTracker.replaceClaims(new TreeMap<>(Map.of(C, Claim.Kind.DEAD)), 1);
        claimTracker.onVote(0, B, LeaseMessages.vote(1, LeaseMessage.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        assertThat(claimTracker.replaceClaims(accused(C), 2)).isTrue();

        assertThat(claimTracker.votersWithExpiredGrants(0, C)).isEmpty();
    }

    @Test
    void a_voter_that_no_longer_accepts_a_claim_does_not_count() {
        ClaimTracker claimTracker = new ClaimTracker();
        claimTracker.replaceClaims(accused(C), 1);
        claimTracker.onVote(0, B, LeaseMessages.vote(1, LeaseMessage.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        claimTracker.onVote(0, B, LeaseMessages.vote(2, LeaseMessage.Grant.GRANTED, List.of()));

        assertThat(claimTracker.votersWithExpiredGrants(0, C)).isEmpty();
    }

    @Test
    void the_vote_of_a_claimed_member_does_not_count() {
        ClaimTracker claimTracker = new ClaimTracker();
        SortedMap<NodeId, Claim.Kind> both = accused(C);
        both.put(B, Claim.Kind.UNREACHABLE);
        claimTracker.replaceClaims(both, 1);

        claimTracker.onVote(0, B, LeaseMessages.vote(1, LeaseMessage.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        assertThat(claimTracker.votersWithExpiredGrants(0, C)).isEmpty();
    }

    @Test
    void a_stable_period_shorter_than_a_tick_still_elapses() {
        StabilityTimer timer = new StabilityTimer(10, 0);
        SortedSet<NodeId> accused = new TreeSet<>(List.of(B));

        timer.update(100, accused);
        assertThat(timer.isStable(100)).isFalse();
        timer.update(200, accused);

        assertThat(timer.isStable(200)).isTrue();
    }

    @Test
    void a_port_is_probed_again_one_interval_after_the_last_probe_completed() {
        DeadMemberTracker deadMembers = new DeadMemberTracker(10);

        assertThat(probe(deadMembers, 0, List.of(B))).containsExactly(B);
        assertThat(probe(deadMembers, 20, List.of(B))).isEmpty();
        deadMembers.onProbeResult(20, B, PortStatus.INCONCLUSIVE);
        assertThat(probe(deadMembers, 29, List.of(B))).isEmpty();
        assertThat(probe(deadMembers, 30, List.of(B))).containsExactly(B);
    }

    @Test
    void probes_take_turns_within_a_budget_that_only_proven_deaths_raise() {
        DeadMemberTracker deadMembers = new DeadMemberTracker(10);
        List<NodeId> silent = IntStream.range(0, 20)
                .mapToObj(index -> new NodeId("n", 1 + index, 1))
                .toList();

        List<NodeId> first = probe(deadMembers, 0, silent);
        first.forEach(node -> deadMembers.onProbeResult(0, node, PortStatus.OPEN));

        assertThat(first).hasSize(3);
        assertThat(probe(deadMembers, 9, silent)).isEmpty();
        List<NodeId> second = probe(deadMembers, 10, silent);
        assertThat(second).hasSize(3).doesNotContainAnyElementsOf(first);
        second.forEach(node -> deadMembers.onProbeResult(11, node, PortStatus.REFUSED_DIRECTLY));
        assertThat(probe(deadMembers, 11, silent)).hasSize(9);
    }

    private static List<NodeId> probe(DeadMemberTracker deadMembers, long nowNanos, List<NodeId> nodes) {
        nodes.forEach(node -> deadMembers.requestProbe(nowNanos, node));
        return deadMembers.startProbes(nowNanos, true, true);
    }

    @Test
    void the_external_lease_is_released_once_no_member_has_been_unreachable_for_long_enough() {
        ExternalLease lease = new ExternalLease(new LeaseMajority("", Duration.ZERO, Duration.ofNanos(10)));
        List<DowningOutput> outputs = new ArrayList<>();
        assertThat(lease.checkOrAcquire(0, Census.EMPTY, new TreeSet<>(), outputs))
                .isFalse();
        assertThat(lease.checkOrAcquire(1, Census.EMPTY, new TreeSet<>(), outputs))
                .isFalse();
        lease.onAcquired(5);
        assertThat(lease.checkOrAcquire(6, Census.EMPTY, new TreeSet<>(), outputs))
                .isTrue();

        lease.tick(15, true, outputs);
        lease.tick(24, false, outputs);
        assertThat(outputs).containsExactly(new DowningOutput.AcquireExternalLease(Duration.ZERO));
        lease.tick(25, false, outputs);

        assertThat(outputs)
                .containsExactly(
                        new DowningOutput.AcquireExternalLease(Duration.ZERO),
                        new DowningOutput.ReleaseExternalLease());
    }
}
