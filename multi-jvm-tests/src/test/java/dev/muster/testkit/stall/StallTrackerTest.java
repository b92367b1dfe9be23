package dev.muster.testkit.stall;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StallTrackerTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long MILLI = Duration.ofMillis(1).toNanos();

    private final StallTracker stalls = new StallTracker(0);

    @Test
    void overlapping_stalls_count_once_and_separate_ones_add_up() {
        stalls.onStall("n1", SECOND, 3 * SECOND);
        stalls.onStall("n2", 2 * SECOND, 3 * SECOND);
        stalls.onStall("conductor", 10 * SECOND, SECOND);

        assertThat(stalls.totalStallNanos(0, 20 * SECOND)).isEqualTo(5 * SECOND);
        assertThat(stalls.longestUnplannedStall(0, 20 * SECOND)).contains(new Stall("n1", SECOND, 3 * SECOND));
    }

    @Test
    void a_reported_stall_is_over_even_before_the_next_heartbeat() {
        stalls.onHeartbeat("n1", SECOND);
        stalls.onStall("n1", SECOND, 3 * SECOND);

        assertThat(stalls.longestUnplannedStall(0, 4 * SECOND + 30 * MILLI))
                .contains(new Stall("n1", SECOND, 3 * SECOND));
    }

    @Test
    void a_stall_counts_only_from_the_start_of_the_deadline() {
        stalls.onStall("n1", SECOND, 3 * SECOND);

        assertThat(stalls.totalStallNanos(3 * SECOND, 20 * SECOND)).isEqualTo(SECOND);
        assertThat(stalls.longestUnplannedStall(3 * SECOND, 20 * SECOND)).contains(new Stall("n1", 3 * SECOND, SECOND));
        assertThat(stalls.totalStallNanos(4 * SECOND, 20 * SECOND)).isZero();
        assertThat(stalls.longestUnplannedStall(4 * SECOND, 20 * SECOND)).isEmpty();
    }

    @Test
    void an_injection_and_its_grace_period_do_not_count_as_a_stall() {
        stalls.beginInjection("n1", SECOND);
        stalls.endInjection("n1", 4 * SECOND);
        stalls.onStall("n1", SECOND + 5 * MILLI, 3 * SECOND + 300 * MILLI);

        assertThat(stalls.totalStallNanos(0, 20 * SECOND)).isZero();
        assertThat(stalls.longestUnplannedStall(0, 20 * SECOND)).isEmpty();
    }

    @Test
    void an_injection_into_one_source_does_not_hide_stalls_of_another() {
        stalls.beginInjection("n1", SECOND);
        stalls.endInjection("n1", 4 * SECOND);
        stalls.onStall("n2", SECOND, 3 * SECOND);

        assertThat(stalls.longestUnplannedStall(0, 20 * SECOND)).contains(new Stall("n2", SECOND, 3 * SECOND));
    }

    @Test
    void a_stall_that_outlasts_an_injection_and_its_grace_period_counts() {
        stalls.beginInjection("n1", SECOND);
        stalls.endInjection("n1", 2 * SECOND);
        stalls.onStall("n1", SECOND, 5 * SECOND);

        Stall rest = new Stall("n1", 2 * SECOND + 500 * MILLI, 3 * SECOND + 500 * MILLI);
        assertThat(stalls.longestUnplannedStall(0, 20 * SECOND)).contains(rest);
        assertThat(stalls.totalStallNanos(0, 20 * SECOND)).isEqualTo(rest.lengthNanos());
    }

    @Test
    void stalls_of_a_source_are_ignored_during_its_injection() {
        stalls.onHeartbeat("n1", SECOND);
        stalls.beginInjection("n1", SECOND + MILLI);
        stalls.beginInjection("n1", 3 * SECOND);
        stalls.onStall("n1", 5 * SECOND, SECOND);

        assertThat(stalls.totalStallNanos(0, 20 * SECOND)).isZero();
    }

    @Test
    void a_source_without_heartbeats_is_in_an_ongoing_stall() {
        stalls.onHeartbeat("n1", SECOND);

        assertThat(stalls.longestUnplannedStall(0, 2 * SECOND - 1)).isEmpty();
        assertThat(stalls.longestUnplannedStall(0, 4 * SECOND)).contains(new Stall("n1", SECOND, 3 * SECOND));
        assertThat(stalls.totalStallNanos(0, 4 * SECOND)).isEqualTo(3 * SECOND);
    }

    @Test
    void the_reported_length_applies_once_heartbeats_resume() {
        stalls.onHeartbeat("n1", SECOND);
        stalls.onStall("n1", SECOND + 100 * MILLI, 3 * SECOND);
        stalls.onHeartbeat("n1", 4 * SECOND + 100 * MILLI);

        assertThat(stalls.totalStallNanos(0, 5 * SECOND)).isEqualTo(3 * SECOND);
    }

    @Test
    void a_source_that_was_silent_until_its_exit_stalled_only_until_then() {
        stalls.onHeartbeat("n1", SECOND);
        stalls.onSourceEnded("n1", 4 * SECOND);

        assertThat(stalls.totalStallNanos(0, 60 * SECOND)).isEqualTo(3 * SECOND);
    }

    @Test
    void an_exited_source_does_not_count_as_stalled() {
        stalls.onHeartbeat("n1", SECOND);
        stalls.onSourceEnded("n1", SECOND + 300 * MILLI);

        assertThat(stalls.totalStallNanos(0, 60 * SECOND)).isZero();
    }

    @Test
    void the_oldest_stalls_are_discarded_when_there_are_too_many() {
        for (int i = 0; i < StallTracker.MAX_SPANS_PER_SOURCE + 5; i++) {
            stalls.onStall("n1", i * SECOND, 200 * MILLI);
        }

        long all = stalls.totalStallNanos(0, (StallTracker.MAX_SPANS_PER_SOURCE + 10) * SECOND);

        assertThat(all).isEqualTo(StallTracker.MAX_SPANS_PER_SOURCE * 200 * MILLI);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MIN_VALUE, -5, Long.MAX_VALUE - 1_000_000_000L})
    void the_clock_may_begin_anywhere_and_overflow(long origin) {
        StallTracker elsewhere = new StallTracker(origin);
        elsewhere.onHeartbeat("n2", origin + 4 * SECOND);
        elsewhere.onStall("n1", origin + SECOND, 2 * SECOND);

        assertThat(elsewhere.totalStallNanos(origin, origin + 4 * SECOND)).isEqualTo(2 * SECOND);
        assertThat(elsewhere.longestUnplannedStall(origin, origin + 4 * SECOND))
                .contains(new Stall("n1", origin + SECOND, 2 * SECOND));
    }
}
