package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RolloutTrackerTest {
    private static final long HOUR = RolloutTracker.ROLLBACK_GRACE_PERIOD.toNanos();

    private final RolloutTracker tracker = new RolloutTracker();

    @Test
    void a_new_release_can_settle_as_soon_as_the_old_one_has_left() {
        tracker.onMembersObserved(true, 0);
        tracker.onMembersObserved(false, 1);

        assertThat(tracker.canSettleContract(true, 1)).isTrue();
        assertThat(tracker.canSettleContract(false, 1)).isFalse();
    }

    @Test
    void a_new_release_waits_for_a_dead_old_member_to_restart_before_settling() {
        tracker.onMembersObserved(true, 0);
        tracker.onOtherMemberDied(1);
        tracker.onMembersObserved(false, 1);

        assertThat(tracker.canSettleContract(true, RolloutTracker.RESTART_GRACE_PERIOD.toNanos()))
                .isFalse();
        assertThat(tracker.canSettleContract(true, RolloutTracker.RESTART_GRACE_PERIOD.toNanos() + 1))
                .isTrue();
    }

    @Test
    void another_release_counts_as_rolled_back_after_an_hour_without_it() {
        tracker.onMembersObserved(true, 0);
        tracker.onMembersObserved(true, HOUR);
        tracker.onMembersObserved(false, 2 * HOUR - 1);

        assertThat(tracker.canSettleContract(false, 2 * HOUR - 1)).isFalse();
        assertThat(tracker.canSettleContract(false, 2 * HOUR)).isTrue();
    }

    @Test
    void the_rollback_grace_period_also_ends_on_a_node_that_never_saw_the_other_release() {
        for (int look = 0; look <= 60; look++) {
            tracker.onMembersObserved(false, look * HOUR / 60);
        }

        assertThat(tracker.canSettleContract(false, HOUR)).isTrue();
    }
}
