package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TickScheduleTest {
    private final TickSchedule schedule = new TickSchedule(250);

    @Test
    void the_timer_is_restarted_only_for_an_earlier_tick() {
        assertThat(schedule.rescheduleIfEarlier(1_000, 0)).isTrue();
        assertThat(schedule.delayNanos(0)).isEqualTo(1_000);
        assertThat(schedule.rescheduleIfEarlier(1_000, 10)).isFalse();
        assertThat(schedule.rescheduleIfEarlier(2_000, 10)).isFalse();
        assertThat(schedule.rescheduleIfEarlier(900, 10)).isTrue();
        assertThat(schedule.delayNanos(10)).isEqualTo(890);
    }

    @Test
    void a_tick_that_is_overdue_when_scheduled_is_due_now_and_not_late() {
        assertThat(schedule.rescheduleIfEarlier(100, 5_000)).isTrue();
        assertThat(schedule.delayNanos(5_000)).isZero();
        assertThat(schedule.recordFiredAndCheckOnTime(5_001)).isTrue();
    }

    @Test
    void an_on_time_tick_runs_immediately_and_leaves_the_timer_unset() {
        schedule.rescheduleIfEarlier(1_000, 0);

        assertThat(schedule.recordFiredAndCheckOnTime(1_250)).isTrue();
        assertThat(schedule.rescheduleIfEarlier(3_000, 1_250)).isTrue();
    }

    @Test
    void a_late_tick_blocks_rescheduling_until_the_mailbox_is_drained() {
        schedule.rescheduleIfEarlier(1_000, 0);

        assertThat(schedule.recordFiredAndCheckOnTime(1_251)).isFalse();
        assertThat(schedule.rescheduleIfEarlier(1_260, 1_255)).isFalse();
        schedule.onDrained();
        assertThat(schedule.rescheduleIfEarlier(2_000, 1_300)).isTrue();
    }

    @Test
    void instants_are_compared_by_subtraction_so_the_clock_may_wrap() {
        assertThat(schedule.rescheduleIfEarlier(Long.MAX_VALUE, Long.MAX_VALUE - 10))
                .isTrue();
        assertThat(schedule.rescheduleIfEarlier(Long.MIN_VALUE + 5, Long.MAX_VALUE - 5))
                .isFalse();
        assertThat(schedule.recordFiredAndCheckOnTime(Long.MIN_VALUE + 100)).isTrue();
    }
}
