package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.only;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests when A removes a voter from the cluster record. A joined through B at the same time as C, and reads a record of
 * all three before it has seen C. It is first in the write order, so it normally writes without delay.
 */
class ClusterRecordUpdaterTest {
    private static final ClusterRecord WITHOUT_C = new ClusterRecord(2, 7, new TreeSet<>(List.of(A, B)), List.of(C));

    private final DowningHarness node = new DowningHarness();

    @BeforeEach
    void join() {
        node.voting.addAll(List.of(B, C));
        node.look("{A+, B}");
        List<NodeId> voters = List.of(A, B, C);
        node.attachStore(new ClusterRecord(1, 7, new TreeSet<>(voters), List.of()));
    }

    @Test
    void a_voter_stays_if_its_event_arrives_after_this_node_is_up() {
        assertThat(writes(node.look("{A, B}"))).isEmpty();
        assertThat(writes(node.run(2_000))).isEmpty();
        assertThat(writes(node.look("{A, B, C}"))).isEmpty();
        assertThat(writes(node.run(10_000))).isEmpty();
    }

    @Test
    void a_voter_that_never_appears_is_removed_after_a_lease_period() {
        assertThat(writes(node.look("{A, B}"))).isEmpty();
        assertThat(writes(node.run(2_900))).isEmpty();

        assertThat(writes(node.run(100))).containsExactly(WITHOUT_C);
    }

    @Test
    void a_voter_whose_removal_was_seen_is_removed_immediately() {
        node.look("{A, B, C}");

        assertThat(writes(node.look("{A, B}"))).containsExactly(WITHOUT_C);
    }

    private static List<ClusterRecord> writes(List<DowningOutput> outputs) {
        return only(DowningOutput.WriteRecord.class, outputs).stream()
                .map(DowningOutput.WriteRecord::next)
                .toList();
    }
}
