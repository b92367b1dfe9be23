package dev.muster.membership.nodelease;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class StandingsTest {
    private final Standings standings = new Standings(B, new KeepMajority(""), PlantedFaults.NONE);

    @Test
    void a_started_node_becomes_a_voter_when_the_last_member_has_granted_a_renewal() {
        standings.onViewChanged(view(up(A, 1), up(B, 2), up(C, 3)));
        standings.onStartFinished();
        standings.onRenewalSent(5);
        standings.onMessage(A, grant(5));
        standings.onMessage(C, grant(4));
        assertThat(standings.own()).isEqualTo(Standing.STARTED);

        standings.onMessage(C, grant(5));

        assertThat(standings.own()).isEqualTo(Standing.VOTER);
    }

    @Test
    void the_founder_is_a_voter_before_it_has_finished_starting() {
        standings.onViewChanged(view(up(B, 1)));

        assertThat(standings.own()).isEqualTo(Standing.VOTER);
    }

    @Test
    void a_joiner_that_sees_only_itself_does_not_become_a_voter() {
        standings.onViewChanged(view(up(B, 2)));

        assertThat(standings.own()).isEqualTo(Standing.STARTED);
    }

    @Test
    void a_node_stops_waiting_for_its_start_when_all_older_members_leave() {
        standings.onViewChanged(view(up(A, 1), up(B, 2)));
        assertThat(standings.own()).isEqualTo(Standing.STARTING);

        standings.onViewChanged(view(up(A, 1).in(Phase.LEAVING), up(B, 2)));

        assertThat(standings.own()).isEqualTo(Standing.STARTED);
    }

    @Test
    void an_older_member_counts_against_this_node_until_it_reports_that_it_is_starting() {
        standings.onViewChanged(view(up(A, 1), up(B, 2), up(C, 3)));
        assertThat(standings.picture().census().possible()).containsExactly(A);

        standings.onMessage(A, new LeaseMessage.Renew(1, List.of(), 0, Standing.STARTING));

        assertThat(standings.picture().census().possible()).isEmpty();
    }

    @Test
    void all_members_keep_counting_after_one_without_the_starting_role_was_seen() {
        standings.onViewChanged(view(Voter.of(A, Phase.UP, 1), up(B, 2), up(C, 3)));

        standings.onViewChanged(view(up(B, 2), up(C, 3)));

        assertThat(standings.picture().census().possible()).containsExactly(B, C);
    }

    @Test
    void every_member_is_a_voter_with_an_external_lease() {
        Standings external = new Standings(B, new LeaseMajority("", Duration.ZERO, Duration.ZERO), PlantedFaults.NONE);

        external.onViewChanged(view(up(A, 1), up(B, 2), up(C, 3)));

        assertThat(external.picture().census().certain()).containsExactly(A, B, C);
    }

    @Test
    void a_side_ignores_no_more_starting_members_than_the_shard_allocations_allow() {
        RecordedVoters voters = new RecordedVoters(A, PlantedFaults.NONE);
        List<Voter> members = new ArrayList<>(List.of(Voter.of(A, Phase.UP, 1)));
        for (int index = 0; index < 8; index++) {
            members.add(up(new NodeId("joiner", 7_000 + index, index), 2 + index));
        }

        assertThat(voters.keepsAllocations(new Census(members.subList(0, 8)), new TreeSet<>(Set.of(A))))
                .isTrue();
        assertThat(voters.keepsAllocations(new Census(members), new TreeSet<>(Set.of(A))))
                .isFalse();
    }

    private static Voter up(NodeId node, int age) {
        return Standing.STARTING.applyTo(Voter.of(node, Phase.UP, age));
    }

    private static Picture view(Voter... members) {
        return new Picture(
                new Census(List.of(members)), new TreeSet<>(), new TreeSet<>(), new TreeMap<>(), Isolation.CONNECTED);
    }

    private static LeaseMessage grant(long number) {
        return LeaseMessages.vote(number, LeaseMessage.Grant.GRANTED, List.of());
    }
}
