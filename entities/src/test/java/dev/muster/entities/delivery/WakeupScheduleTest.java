package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.WakeupEntries.Entry;
import org.junit.jupiter.api.Test;

class WakeupScheduleTest {
    private final WakeupSchedule schedule = new WakeupSchedule();

    @Test
    void entities_are_activated_in_time_order_and_never_early() {
        schedule.register("late", 300);
        schedule.register("early", 100);

        assertThat(schedule.takeNextDue(99)).isNull();
        assertThat(schedule.takeNextDue(300)).isEqualTo("early");
        assertThat(schedule.takeNextDue(300)).isEqualTo("late");
        assertThat(schedule.takeNextDue(300)).isNull();
    }

    @Test
    void registering_a_later_time_than_the_scheduled_one_needs_no_write() {
        assertThat(schedule.register("a", 100)).isTrue();
        assertThat(schedule.register("a", 200)).isFalse();
        assertThat(schedule.register("a", 50)).isTrue();

        assertThat(schedule.nextWakeupMillis()).isEqualTo(50);
    }

    @Test
    void an_activated_entity_that_does_not_report_back_is_activated_again() {
        schedule.register("a", 100);
        schedule.takeNextDue(100);
        assertThat(schedule.countPendingActivations(100)).isEqualTo(1);
        assertThat(schedule.register("a", 5000))
                .as("what is stored has it come at once")
                .isFalse();

        assertThat(schedule.takeNextDue(99 + WakeupSchedule.ACTIVATION_TIMEOUT_MILLIS))
                .isNull();
        assertThat(schedule.takeNextDue(100 + WakeupSchedule.ACTIVATION_TIMEOUT_MILLIS))
                .isEqualTo("a");
    }

    @Test
    void an_activation_that_times_out_or_fails_is_no_longer_pending() {
        schedule.register("silent", 100);
        schedule.register("broken", 100);
        schedule.takeNextDue(100);
        schedule.takeNextDue(100);
        schedule.onActivationFailed("broken");
        assertThat(schedule.countPendingActivations(99 + WakeupSchedule.ACTIVATION_TIMEOUT_MILLIS))
                .isEqualTo(1);

        assertThat(schedule.countPendingActivations(100 + WakeupSchedule.ACTIVATION_TIMEOUT_MILLIS))
                .isZero();

        assertThat(schedule.size()).isEqualTo(2);
    }

    @Test
    void a_large_schedule_is_snapshotted_less_often() {
        assertThat(schedule.writesBetweenSnapshots()).isEqualTo(1000);

        for (int entity = 0; entity < 20_000; entity++) {
            schedule.register("e" + entity, 100);
        }

        assertThat(schedule.writesBetweenSnapshots()).isEqualTo(5000);
    }

    @Test
    void a_snapshot_keeps_an_entity_with_a_pending_activation_due() {
        schedule.register("a", 100);
        schedule.takeNextDue(120);

        assertThat(schedule.allEntries()).containsExactly(new Entry("a", 120));
    }

    @Test
    void an_entry_is_removed_only_when_its_entity_reschedules() {
        schedule.register("a", 100);
        schedule.takeNextDue(100);

        assertThat(schedule.reschedule("a", 900)).isTrue();
        assertThat(schedule.countPendingActivations(100)).isZero();
        assertThat(schedule.allEntries()).containsExactly(new Entry("a", 900));
        assertThat(schedule.reschedule("a", WakeupSchedule.NEVER)).isTrue();
        assertThat(schedule.reschedule("a", WakeupSchedule.NEVER)).isFalse();

        assertThat(schedule.size()).isZero();
    }
}
