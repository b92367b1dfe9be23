package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ExtraMonitorsTest {
    private static final long INTERVAL = 10;

    private final ExtraMonitors<Integer> monitors = new ExtraMonitors<>(0, INTERVAL);

    @Test
    void the_first_survivor_monitors_all_failed_members_at_once() {
        assertThat(new ExtraMonitors<>(32, INTERVAL).update(firstHalf(PeerCondition.FAILED), member -> false))
                .hasSize(32);
    }

    @Test
    void the_other_survivors_add_no_accusations() {
        assertThat(new ExtraMonitors<>(33, INTERVAL).update(firstHalf(PeerCondition.FAILED), member -> false))
                .isEmpty();
    }

    @Test
    void a_node_that_finds_many_links_down_monitors_only_a_few() {
        assertThat(new ExtraMonitors<>(33, INTERVAL).update(firstHalf(PeerCondition.LINK_DOWN), member -> false))
                .hasSize(ExtraMonitors.MAX_LINKS);
    }

    @Test
    void a_neighbor_in_the_ring_is_left_to_pekko() {
        assertThat(new ExtraMonitors<>(32, INTERVAL).update(firstHalf(PeerCondition.FAILED), member -> member != 7))
                .containsExactly(7);
    }

    @Test
    void a_suspected_neighbor_gets_no_extra_heartbeat() {
        assertThat(heartbeatTimes(PeerCondition.UNCERTAIN, List.of())).isEmpty();
    }

    @Test
    void an_unreachable_neighbor_gets_one_extra_heartbeat_whenever_it_returns() {
        for (int outage = 0; outage < 2; outage++) {
            assertThat(heartbeatTimes(PeerCondition.FAILED, List.of(1))).isEmpty();
            assertThat(heartbeatTimes(PeerCondition.HEALTHY, List.of(1))).containsExactly(0L);
        }
    }

    @Test
    void a_member_behind_a_broken_link_gets_heartbeats_at_the_slow_rate() {
        monitors.update(Map.of(1, PeerCondition.LINK_DOWN), member -> false);

        assertThat(heartbeatTimes(PeerCondition.LINK_DOWN, List.of())).containsExactly(0L, INTERVAL, 2 * INTERVAL);
    }

    private List<Long> heartbeatTimes(PeerCondition condition, List<Integer> unreachable) {
        return LongStream.range(0, 3 * INTERVAL)
                .filter(now -> monitors.takeHeartbeatRecipients(now, Map.of(1, condition), unreachable)
                        .contains(1))
                .boxed()
                .toList();
    }

    private static Map<Integer, PeerCondition> firstHalf(PeerCondition condition) {
        Map<Integer, PeerCondition> members = new TreeMap<>();
        for (int member = 0; member < 64; member++) {
            members.put(member, member < 32 ? condition : PeerCondition.HEALTHY);
        }
        return members;
    }
}
