package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ExtraMonitorsTest {
    @Test
    void the_first_survivor_monitors_all_failed_members_at_once() {
        assertThat(new ExtraMonitors<>(32).update(firstHalf(PeerCondition.FAILED), member -> false))
                .hasSize(32);
    }

    @Test
    void the_other_survivors_add_no_accusations() {
        assertThat(new ExtraMonitors<>(33).update(firstHalf(PeerCondition.FAILED), member -> false))
                .isEmpty();
    }

    @Test
    void a_node_that_finds_many_links_down_monitors_only_a_few() {
        assertThat(new ExtraMonitors<>(33).update(firstHalf(PeerCondition.LINK_DOWN), member -> false))
                .hasSize(ExtraMonitors.MAX_LINKS);
    }

    @Test
    void a_neighbor_in_the_ring_is_left_to_pekko() {
        assertThat(new ExtraMonitors<>(32).update(firstHalf(PeerCondition.FAILED), member -> member != 7))
                .containsExactly(7);
    }

    private static Map<Integer, PeerCondition> firstHalf(PeerCondition condition) {
        Map<Integer, PeerCondition> members = new TreeMap<>();
        for (int member = 0; member < 64; member++) {
            members.put(member, member < 32 ? condition : PeerCondition.HEALTHY);
        }
        return members;
    }
}
