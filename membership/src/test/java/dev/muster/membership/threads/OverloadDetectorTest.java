package dev.muster.membership.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class OverloadDetectorTest {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final long MILLISECOND = 1_000_000;

    private final OverloadDetector detector = new OverloadDetector();
    private long nowNanos = 1_000_000 * MILLISECOND;

    @Test
    void ticks_that_are_about_on_time_show_no_overload() {
        assertThat(detector.isOverloaded(nowNanos)).isFalse();

        tick(1_000, 290);

        assertThat(detector.isOverloaded(nowNanos)).isFalse();
    }

    @Test
    void small_delays_add_up() {
        tick(10, 400);

        assertThat(detector.isOverloaded(nowNanos)).isTrue();
    }

    @Test
    void a_tick_that_has_not_run_yet_counts() {
        tick(1, 250);

        assertThat(detector.isOverloaded(nowNanos + 1_000 * MILLISECOND)).isTrue();
    }

    @Test
    void an_overload_is_forgotten() {
        tick(5, 2_000);

        tick(120, 250);

        assertThat(detector.isOverloaded(nowNanos)).isFalse();
    }

    private void tick(int count, long millis) {
        for (int index = 0; index < count; index++) {
            nowNanos += millis * MILLISECOND;
            detector.onTick(nowNanos, INTERVAL);
        }
    }
}
