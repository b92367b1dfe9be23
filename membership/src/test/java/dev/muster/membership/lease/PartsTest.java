package dev.muster.membership.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.LeaseHolder.OwnLease;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
import dev.muster.membership.lease.Victims.Calm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The parts of {@link Downing}, where a single one shows the rule best. Times are nanoseconds. */
class PartsTest {
    private static final NodeId A = NodeUnderTest.A;
    private static final NodeId B = NodeUnderTest.B;
    private static final NodeId C = NodeUnderTest.C;

    private static SortedMap<NodeId, Claim.Kind> accused(NodeId node) {
        return new TreeMap<>(Map.of(node, Claim.Kind.ACCUSED));
    }

    @Test
    void the_newest_renewal_with_a_quorum_counts_and_a_late_grant_of_an_older_one_does_not() {
        OwnLease lease = new OwnLease(100, 0);
        lease.asked(10, 1, A);
        lease.asked(20, 2, A);
        lease.asked(30, 3, A);
        lease.granted(2, B);

        assertThat(lease.count(granters -> granters.size() == 2)).isTrue();
        lease.granted(1, B);
        assertThat(lease.count(granters -> granters.size() == 2)).isFalse();

        assertThat(lease.untilNanos()).isEqualTo(120);
        lease.granted(3, C);
        assertThat(lease.count(granters -> granters.size() == 2)).isTrue();
        assertThat(lease.untilNanos()).isEqualTo(130);
    }

    @Test
    void who_gives_its_lease_up_does_not_get_it_back_by_an_old_renewal() {
        OwnLease lease = new OwnLease(100, 0);
        lease.asked(10, 1, A);
        lease.extend(110);

        lease.end(50);
        lease.granted(1, B);

        assertThat(lease.count(granters -> true)).isFalse();
        assertThat(lease.isValid(50)).isFalse();
    }

    @Test
    void a_vote_on_a_claim_that_was_taken_back_does_not_count_for_the_next_one() {
        Fence fence = new Fence();
        fence.claim(accused(C), 1);
        fence.claim(new TreeMap<>(), 2);
        fence.claim(accused(C), 3);

        fence.heard(0, B, new Message.Vote(1, Message.Grant.GRANTED, List.of(new RemainingLease(C, 0))));
        assertThat(fence.clearFor(0, C)).isEmpty();
        fence.heard(0, B, new Message.Vote(3, Message.Grant.GRANTED, List.of(new RemainingLease(C, 0))));
        assertThat(fence.clearFor(0, C)).containsExactly(B);
    }

    @Test
    void who_went_along_with_a_claim_is_asked_again_when_its_ground_changes() {
        Fence fence = new Fence();
        fence.claim(new TreeMap<>(Map.of(C, Claim.Kind.DEAD)), 1);
        fence.heard(0, B, new Message.Vote(1, Message.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        assertThat(fence.claim(accused(C), 2)).isTrue();

        assertThat(fence.clearFor(0, C)).isEmpty();
    }

    @Test
    void a_voter_that_no_longer_goes_along_does_not_count() {
        Fence fence = new Fence();
        fence.claim(accused(C), 1);
        fence.heard(0, B, new Message.Vote(1, Message.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        fence.heard(0, B, new Message.Vote(2, Message.Grant.GRANTED, List.of()));

        assertThat(fence.clearFor(0, C)).isEmpty();
    }

    @Test
    void who_is_to_be_downed_has_no_say() {
        Fence fence = new Fence();
        SortedMap<NodeId, Claim.Kind> both = accused(C);
        both.put(B, Claim.Kind.ACCUSED);
        fence.claim(both, 1);

        fence.heard(0, B, new Message.Vote(1, Message.Grant.GRANTED, List.of(new RemainingLease(C, 0))));

        assertThat(fence.clearFor(0, C)).isEmpty();
    }

    @Test
    void a_stable_period_that_is_shorter_than_a_tick_ends_all_the_same() {
        Calm calm = new Calm(10, 0);
        SortedSet<NodeId> accused = new TreeSet<>(List.of(B));

        calm.look(100, accused);
        assertThat(calm.isStable(100)).isFalse();
        calm.look(200, accused);

        assertThat(calm.isStable(200)).isTrue();
    }

    @Test
    void a_port_is_tried_again_only_a_while_after_the_last_attempt_has_ended() {
        Deaths deaths = new Deaths(10);

        assertThat(deaths.isDue(0, B)).isTrue();
        assertThat(deaths.isDue(20, B)).isFalse();
        deaths.tried(20, B, Port.SILENT);
        assertThat(deaths.isDue(29, B)).isFalse();
        assertThat(deaths.isDue(30, B)).isTrue();
    }

    @Test
    void the_lease_outside_is_let_go_once_nobody_was_missing_for_long_enough() {
        ExternalLease lease = new ExternalLease(new LeaseMajority("", Duration.ZERO, Duration.ofNanos(10)));
        List<Output> outputs = new ArrayList<>();
        assertThat(lease.admits(0, Census.EMPTY, new TreeSet<>(), outputs)).isFalse();
        assertThat(lease.admits(1, Census.EMPTY, new TreeSet<>(), outputs)).isFalse();
        lease.acquired(5);
        assertThat(lease.admits(6, Census.EMPTY, new TreeSet<>(), outputs)).isTrue();

        lease.tick(15, true, outputs);
        lease.tick(24, false, outputs);
        assertThat(outputs).containsExactly(new Output.Acquire(Duration.ZERO));
        lease.tick(25, false, outputs);

        assertThat(outputs).containsExactly(new Output.Acquire(Duration.ZERO), new Output.Release());
    }
}
