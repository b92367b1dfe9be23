package dev.muster.membership.record;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.D;
import static dev.muster.membership.resolver.DowningHarness.E;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.PartitionSketch;
import dev.muster.membership.rules.PlantedFaults;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests which members A counts as voters, given its cluster record and its membership view. */
class RecordedVotersTest {
    private final RecordedVoters recordedVoters = new RecordedVoters(A, PlantedFaults.NONE);
    private Census census = Census.EMPTY;

    private void see(String sketch) {
        census = PartitionSketch.of(sketch).census();
        recordedVoters.onViewChanged(census);
    }

    private void know(long revision, List<NodeId> voters, NodeId... out) {
        recordedVoters.updateIfNewer(new ClusterRecord(revision, 7, new TreeSet<>(voters), List.of(out)));
    }

    private boolean holds(NodeId... side) {
        return recordedVoters.isQuorum(census, new TreeSet<>(List.of(side)), Collections.emptySortedSet());
    }

    private SortedSet<NodeId> recordedNext() {
        return recordedVoters.computeNextRecord(census, true).orElseThrow().voters();
    }

    @Test
    void a_quorum_needs_more_than_half_of_the_recorded_voters() {
        see("{A, B, C, D}");
        know(1, List.of(A, B, C, D));

        assertThat(holds(A, B, C)).isTrue();
        assertThat(holds(A, B)).isFalse();
    }

    @Test
    void an_unrecorded_member_can_count_against_a_side_but_not_for_it() {
        see("{A, B, C, D, E}");
        know(1, List.of(A, B, C));

        assertThat(holds(A, B, D, E)).isTrue();
        assertThat(holds(A, D, E)).isFalse();
        assertThat(holds(A, B)).isFalse();
    }

    @Test
    void a_removed_member_counts_against_a_side_until_its_removal_is_recorded() {
        see("{A, B, C}");
        know(1, List.of(A, B));
        see("{A, B}");
        assertThat(holds(A)).isFalse();
        assertThat(holds(A, B)).isTrue();

        assertThat(recordedVoters.computeNextRecord(census, true))
                .hasValueSatisfying(next -> assertThat(next.out()).containsExactly(C));
    }

    @Test
    void a_sole_voter_is_a_quorum_until_it_tries_to_record_another_voter() {
        know(1, List.of(A));
        see("{A, B+, C+}");
        assertThat(holds(A)).isTrue();

        see("{A, B, C+}");
        recordedVoters.setPendingWrite(
                recordedVoters.computeNextRecord(census, true).orElseThrow());

        assertThat(holds(A)).isFalse();
    }

    @Test
    void a_recorded_voter_that_is_still_joining_locally_stays_in_the_record() {
        know(1, List.of(A, B, C));
        see("{A, B, C+, D}");

        assertThat(recordedNext()).containsExactly(A, B, C, D);
    }

    @Test
    void a_node_that_has_not_seen_itself_become_up_does_not_change_the_record() {
        know(1, List.of(A, B, C));
        see("{A+, B}");

        assertThat(recordedVoters.computeNextRecord(census, true)).isEmpty();
        assertThat(recordedVoters.computeEvictionRecord(
                        new TreeSet<>(List.of(C)), new TreeSet<>(List.of(A, B)), census))
                .isEmpty();
    }

    @Test
    void half_of_the_voters_may_evict_the_others_once_all_of_that_half_agree() {
        know(1, List.of(A, B, C, D));
        see("{A, B, C, D}");
        SortedSet<NodeId> others = new TreeSet<>(List.of(C, D));

        assertThat(recordedVoters.computeEvictionRecord(others, new TreeSet<>(List.of(A)), census))
                .isEmpty();
        assertThat(recordedVoters.computeEvictionRecord(others, new TreeSet<>(List.of(A, B)), census))
                .hasValue(new ClusterRecord(2, 7, new TreeSet<>(List.of(A, B)), List.of(C, D)));
        assertThat(recordedVoters.computeEvictionRecord(
                        new TreeSet<>(List.of(B, C, D)), new TreeSet<>(List.of(A)), census))
                .isEmpty();
    }

    @Test
    void exiting_members_are_dropped_from_the_record_until_it_has_no_voters() {
        know(1, List.of(A, B));
        see("{A, B!}");
        assertThat(recordedNext()).containsExactly(A);

        know(2, List.of(A), B);
        see("{A!}");
        assertThat(recordedVoters.hasNoVotersLeft(census)).isTrue();
        assertThat(recordedNext()).isEmpty();
    }
}
