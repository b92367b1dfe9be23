package dev.muster.crdt.presence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberVisibilityTest {
    private static final long SECOND = 1_000_000_000L;
    private static final NodeId NODE = new NodeId("host", 1, 1);

    private final MemberVisibility visibility = new MemberVisibility(5 * SECOND);
    private long nowNanos = -1000 * SECOND;

    /** Advances the clock one second at a time and returns after how many seconds the node was shown or hidden. */
    private List<String> during(int seconds) {
        List<String> turns = new ArrayList<>();
        boolean isShown = isShown();
        for (int second = 1; second <= seconds; second++) {
            nowNanos += SECOND;
            if (isShown != isShown()) {
                isShown = !isShown;
                turns.add((isShown ? "shown" : "hidden") + " after " + second);
            }
        }
        return turns;
    }

    private boolean isShown() {
        return visibility.visibleMembers(nowNanos, List.of(NODE)).contains(NODE);
    }

    private List<String> unreachable(int seconds) {
        visibility.onMembershipEvent(nowNanos, new MembershipEvent.Unreachable(NODE));
        return during(seconds);
    }

    private List<String> reachable(int seconds) {
        visibility.onMembershipEvent(nowNanos, new MembershipEvent.Reachable(NODE));
        return during(seconds);
    }

    @Test
    void a_repeatedly_unreachable_node_must_stay_reachable_longer_each_time() {
        assertThat(unreachable(6)).containsExactly("hidden after 5");
        visibility.onMembershipEvent(nowNanos, new MembershipEvent.Reachable(NODE));
        assertThat(isShown()).isTrue();
        assertThat(unreachable(6)).containsExactly("hidden after 5");
        assertThat(reachable(4)).isEmpty();
        assertThat(unreachable(1)).isEmpty();
        assertThat(reachable(6)).containsExactly("shown after 5");
        assertThat(unreachable(6)).containsExactly("hidden after 5");
        assertThat(reachable(11)).containsExactly("shown after 10");

        assertThat(reachable(200)).isEmpty();
        assertThat(unreachable(6)).containsExactly("hidden after 5");
        visibility.onMembershipEvent(nowNanos, new MembershipEvent.Reachable(NODE));
        assertThat(isShown()).as("its past is forgotten").isTrue();
    }

    @Test
    void a_node_that_flaps_every_few_seconds_changes_visibility_only_a_few_times_an_hour() {
        int turns = 0;
        for (int round = 0; round < 300; round++) {
            turns += unreachable(6).size() + reachable(6).size();
        }

        assertThat(turns).isLessThan(10);
    }
}
