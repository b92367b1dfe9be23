package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Covers a host that joins after the last one has chosen to keep its types. */
class LeaveViewTest {
    private static final String TYPE = "Cart";
    private static final List<NodeId> JOINER = List.of(new NodeId("joiner", 1, 1));

    private final LeaveView finishing = new LeaveView(NodeLeave.Phase.FINISHING, Set.of(), Set.of(), Map.of(), false);

    @Test
    void asks_to_a_kept_type_are_refused_although_a_host_has_joined() {
        assertThat(finishing.admits(LeaveView.Origin.APPLICATION_ASK, finishing.replacements(TYPE, true, JOINER)))
                .isFalse();
    }

    @Test
    void asks_to_a_type_that_is_only_called_go_to_that_host() {
        assertThat(finishing.admits(LeaveView.Origin.APPLICATION_ASK, finishing.replacements(TYPE, false, JOINER)))
                .isTrue();
    }

    @Test
    void a_shard_of_a_kept_type_may_start_on_that_host() {
        assertThat(finishing.mayStartElsewhere(TYPE, JOINER)).isTrue();
        assertThat(finishing.mayStartElsewhere(TYPE, List.of())).isFalse();
    }
}
