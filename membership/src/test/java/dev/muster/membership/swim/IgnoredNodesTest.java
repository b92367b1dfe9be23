package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.MemberState.Metadata;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Any node with metadata is a stranger here. */
class IgnoredNodesTest {
    private static final MemberState STRANGER = alive(3).withMetadata(new Metadata(1, new byte[1]));

    private final SwimHarness harness = new SwimHarness().knowing(2);

    @BeforeEach
    void ignoreStrangers() {
        harness.swim.ignoreStrangers(0, node -> node.metadata().size() > 0);
    }

    @Test
    void a_stranger_is_not_added_and_its_suspicions_are_ignored() {
        harness.hear(3, STRANGER, suspect(2, 0, 3), alive(4));

        assertThat(harness.swim.memberStates()).containsExactly(alive(SwimHarness.OWN), alive(2));
    }

    @Test
    void a_node_that_turns_out_to_be_a_stranger_is_dropped_without_a_tombstone() {
        harness.knowing(3).hear(2, STRANGER);

        assertThat(harness.swim.find(node(3))).isEmpty();
    }

    @Test
    void a_node_that_turns_out_to_be_a_stranger_during_an_exchange_is_not_answered() {
        harness.knowing(3);

        List<SwimOutput> outputs = harness.receive(3, new SwimMessage.BucketStates(List.of(STRANGER), List.of(0)));

        assertThat(SwimHarness.sends(SwimMessage.BucketStates.class, outputs)).isEmpty();
        assertThat(harness.swim.collectionSizes().peers()).isLessThanOrEqualTo(1);
    }

    @Test
    void a_member_of_the_cluster_is_never_a_stranger() {
        harness.swim.addClusterMember(0, node(3));

        harness.hear(3, STRANGER);

        assertThat(harness.swim.find(node(3))).hasValue(STRANGER);
    }
}
