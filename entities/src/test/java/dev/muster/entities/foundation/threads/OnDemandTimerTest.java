package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class OnDemandTimerTest {
    private final Queue<Runnable> scheduled = new ArrayDeque<>();
    private final Queue<Runnable> work = new ArrayDeque<>();
    private final OnDemandTimer timer =
            new OnDemandTimer(scheduled::add, () -> work.remove().run(), () -> !work.isEmpty());

    @Test
    void arming_twice_schedules_one_run() {
        add(() -> {});
        add(() -> {});

        assertThat(scheduled).hasSize(1);
    }

    @Test
    void nothing_is_scheduled_once_the_work_is_done() {
        add(() -> {});

        scheduled.remove().run();

        assertThat(scheduled).isEmpty();
    }

    @Test
    void work_that_arrives_during_a_run_gets_another_run() {
        add(() -> add(() -> {}));

        scheduled.remove().run();

        assertThat(scheduled).hasSize(1);
    }

    @Test
    void the_timer_continues_after_a_run_has_thrown() {
        add(() -> {
            throw new IllegalStateException();
        });
        add(() -> {});

        assertThatThrownBy(scheduled.remove()::run).isInstanceOf(IllegalStateException.class);

        assertThat(scheduled).hasSize(1);
    }

    private void add(Runnable item) {
        work.add(item);
        timer.arm();
    }
}
