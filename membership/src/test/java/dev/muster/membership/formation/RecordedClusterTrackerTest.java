package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RecordedClusterTrackerTest {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final NodeId A = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 1);
    private static final NodeId C = new NodeId("c", 1, 1);

    @Test
    void half_of_the_voters_are_enough_to_form_the_next_cluster() {
        ClusterRecord three = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(A, B, C)), List.of());

        assertThat(knowing(three).quorumSize(3)).isEqualTo(2);
    }

    @Test
    void a_first_cluster_that_no_node_joined_does_not_lower_the_quorum() {
        ClusterRecord attempt = replaced(ClusterRecord.NONE, A);
        ClusterRecord another = replaced(attempt, B);

        assertThat(knowing(attempt).quorumSize(3)).isEqualTo(3);
        assertThat(knowing(another).quorumSize(3)).isEqualTo(3);
    }

    /**
     * An earlier node may still be visible at the address of a newly recorded voter. That does not prove that the new
     * voter has stopped.
     */
    @Test
    void the_wait_for_lease_expiry_restarts_with_each_record_revision() {
        NodeId earlier = new NodeId("b", 1, 9);
        FormationView view = new FormationView(A, 0);
        view.updatePeers(
                0, new TreeMap<>(Map.of(earlier, AdvertisedState.withoutCluster(AdvertisedState.Kind.UNFORMED))));
        ContactSource source = new ContactSource.Listed(new TreeSet<>(List.of(A.contactPoint(), B.contactPoint())));
        ClusterRecord first = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(B)), List.of());
        RecordedClusterTracker recordedCluster = knowing(first);
        recordedCluster.updateGoneVoters(0, view, source);
        assertThat(recordedCluster.isReplaceable(LEASE.toNanos() - 1)).isFalse();
        assertThat(recordedCluster.isReplaceable(LEASE.toNanos())).isTrue();

        recordedCluster.onRecordReceived(first.next(8, first.voters(), List.of()), Collections.emptySortedSet());
        recordedCluster.updateGoneVoters(LEASE.toNanos(), view, source);

        assertThat(recordedCluster.isReplaceable(2 * LEASE.toNanos() - 1)).isFalse();
        assertThat(recordedCluster.isReplaceable(2 * LEASE.toNanos())).isTrue();
    }

    private static RecordedClusterTracker knowing(ClusterRecord present) {
        RecordedClusterTracker recordedCluster = new RecordedClusterTracker(LEASE, 0);
        recordedCluster.onRecordReceived(present, Collections.emptySortedSet());
        return recordedCluster;
    }

    private static ClusterRecord replaced(ClusterRecord present, NodeId founder) {
        List<FormationOutput> outputs = new ArrayList<>();
        knowing(present).replaceRecord(0, 8, founder, outputs);
        return ((FormationOutput.WriteRecord) outputs.get(0)).next();
    }
}
