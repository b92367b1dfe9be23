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

class PredecessorTest {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final NodeId A = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 1);
    private static final NodeId C = new NodeId("c", 1, 1);

    @Test
    void half_of_the_voters_are_enough_to_form_the_next_cluster() {
        ClusterRecord three = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(A, B, C)), List.of());

        assertThat(knowing(three).least(3)).isEqualTo(2);
    }

    @Test
    void a_first_cluster_that_nobody_joined_does_not_lower_how_many_are_needed() {
        ClusterRecord attempt = replaced(ClusterRecord.NONE, A);
        ClusterRecord another = replaced(attempt, B);

        assertThat(knowing(attempt).least(3)).isEqualTo(3);
        assertThat(knowing(another).least(3)).isEqualTo(3);
    }

    /** An earlier run may still be seen at the address of a voter that is new: that is no sign that the new one has ended. */
    @Test
    void the_wait_for_leases_begins_anew_with_each_record() {
        NodeId earlier = new NodeId("b", 1, 9);
        View view = new View(A, 0);
        view.peers(0, new TreeMap<>(Map.of(earlier, Standing.of(Standing.Kind.UNFORMED))));
        ContactSource source = new ContactSource.Listed(new TreeSet<>(List.of(A.contactPoint(), B.contactPoint())));
        ClusterRecord first = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(B)), List.of());
        Predecessor predecessor = knowing(first);
        predecessor.look(0, view, source);
        assertThat(predecessor.isFree(LEASE.toNanos() - 1)).isFalse();
        assertThat(predecessor.isFree(LEASE.toNanos())).isTrue();

        predecessor.answered(first.next(8, first.voters(), List.of()), Collections.emptySortedSet());
        predecessor.look(LEASE.toNanos(), view, source);

        assertThat(predecessor.isFree(2 * LEASE.toNanos() - 1)).isFalse();
        assertThat(predecessor.isFree(2 * LEASE.toNanos())).isTrue();
    }

    private static Predecessor knowing(ClusterRecord present) {
        Predecessor predecessor = new Predecessor(LEASE, 0);
        predecessor.answered(present, Collections.emptySortedSet());
        return predecessor;
    }

    private static ClusterRecord replaced(ClusterRecord present, NodeId founder) {
        List<Output> outputs = new ArrayList<>();
        knowing(present).replace(0, 8, founder, outputs);
        return ((Output.WriteRecord) outputs.get(0)).next();
    }
}
