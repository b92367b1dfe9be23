package dev.muster.membership.nodelease;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SuspendDetectorTest {
    private static final long START = Long.MAX_VALUE - 1_000_000_000L; // The clock overflows during the test.
    private static final long WALL = 1_800_000_000_000L;

    private final SuspendDetector detector = new SuspendDetector(START, WALL);

    /** Runs the detector with simultaneous readings of both clocks, given in milliseconds since the start. */
    private boolean look(long monotonicMillis, long wallMillis) {
        return detector.wasSuspended(at(monotonicMillis), WALL + wallMillis, at(monotonicMillis));
    }

    private static long at(long millis) {
        return START + millis * 1_000_000L;
    }

    @Test
    void a_wall_clock_jump_is_reported_once() {
        assertThat(look(1_000, 1_000)).isFalse();
        assertThat(look(1_100, 61_100)).isTrue();
        assertThat(look(1_200, 61_200)).isFalse();
    }

    @Test
    void a_pause_during_which_both_clocks_advance_is_not_a_suspension() {
        assertThat(look(60_000, 60_000)).isFalse();
    }

    @Test
    void a_small_correction_or_a_backward_jump_is_not_a_suspension() {
        assertThat(look(1_000, 1_050)).isFalse();
        assertThat(look(2_000, -60_000)).isFalse();
        assertThat(look(3_000, -59_000)).isFalse();
    }

    @Test
    void a_slow_clock_reading_defers_the_comparison_to_the_next_call() {
        assertThat(detector.wasSuspended(at(1_000), WALL + 61_000, at(1_500))).isFalse();
        assertThat(look(1_600, 61_600)).isTrue();
    }
}
