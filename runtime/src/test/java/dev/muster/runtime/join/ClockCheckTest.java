package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.risk.Risk;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClockCheckTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long HOUR = 3_600_000;

    private final ClockCheck check = new ClockCheck();
    private final List<NodeId> members = new ArrayList<>();

    private void respond(long clockMillis, long roundTripMillis) {
        NodeId member = new NodeId("127.0.0.1", 7355 + members.size(), 1);
        members.add(member);
        check.onResponse(member.contactPoint(), NOW, clockMillis, NOW + roundTripMillis);
    }

    @Test
    void refuses_a_node_that_most_members_disagree_with() {
        respond(NOW - HOUR, 5);
        respond(NOW - HOUR, 5);
        respond(NOW, 5);

        assertThat(check.findRisk(members).map(Risk::description).orElseThrow())
                .contains("3600 s ahead of that of 2 of the 3 members");
    }

    @Test
    void a_member_is_only_outvoted_by_most_of_the_cluster() {
        respond(NOW - HOUR, 5);
        respond(NOW - HOUR, 5);
        assertThat(check.findRiskOfMember(members)).isPresent();

        respond(NOW, 5);
        assertThat(check.findRiskOfMember(members)).isEmpty();
    }

    @Test
    void one_member_with_a_wrong_clock_keeps_nobody_out() {
        respond(NOW + HOUR, 5);
        respond(NOW, 5);

        assertThat(check.findRisk(members)).isEmpty();
    }

    @Test
    void a_slow_response_does_not_count_as_a_difference() {
        respond(NOW + 50_000, 60_000);

        assertThat(check.findRisk(members)).isEmpty();
    }
}
