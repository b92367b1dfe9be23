package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.RestartBackoff;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureStreakTest {
    private static final RestartBackoff BACKOFF = new RestartBackoff(Duration.ofMillis(100), Duration.ofMillis(1000));
    private static final long START = Long.MAX_VALUE - TimeUnit.MILLISECONDS.toNanos(150);

    @ParameterizedTest(name = "failure {0} in a row waits {1} ms")
    @CsvSource({"1, 0", "2, 100", "3, 200", "4, 400", "5, 800", "6, 1000", "7, 1000", "80, 1000"})
    void each_consecutive_failure_doubles_the_backoff_up_to_the_maximum(int inRow, long waitMillis) {
        long now = START;
        FailureStreak streak = FailureStreak.NONE;
        for (int i = 1; i < inRow; i++) {
            streak = streak.withFailure(BACKOFF, now);
            now = streak.restartAtNanos();
        }

        streak = streak.withFailure(BACKOFF, now);

        assertThat(streak.count()).isEqualTo(inRow);
        assertThat(TimeUnit.NANOSECONDS.toMillis(streak.restartAtNanos() - now)).isEqualTo(waitMillis);
        assertThat(streak.canRestart(now)).isEqualTo(waitMillis == 0);
        assertThat(streak.canRestart(now + TimeUnit.MILLISECONDS.toNanos(waitMillis)))
                .isTrue();
    }

    @Test
    void a_failure_long_after_the_last_restart_starts_a_new_streak() {
        FailureStreak second = FailureStreak.NONE.withFailure(BACKOFF, START).withFailure(BACKOFF, START);
        long quiet = second.restartAtNanos() + TimeUnit.MILLISECONDS.toNanos(1000);

        assertThat(second.isExpired(BACKOFF, quiet - 1)).isFalse();
        assertThat(second.withFailure(BACKOFF, quiet - 1).count()).isEqualTo(3);
        assertThat(second.isExpired(BACKOFF, quiet)).isTrue();
        assertThat(second.withFailure(BACKOFF, quiet)).isEqualTo(new FailureStreak(1, quiet));
    }

    @Test
    void only_failures_that_skip_the_backoff_end_the_wait_of_tells() {
        FailureStreak paced = new FailureStreak(2, START + 1);
        FailureStreak early = paced;
        for (int i = 0; i < 1000; i++) {
            assertThat(early.keepsTells()).isTrue();
            paced = paced.withFailure(BACKOFF, paced.restartAtNanos());
            early = early.withFailure(BACKOFF, START);
        }

        assertThat(paced.keepsTells()).isTrue();
        assertThat(early.keepsTells()).isFalse();
    }

    @Test
    void an_entity_that_never_failed_may_start() {
        assertThat(FailureStreak.NONE.canRestart(START)).isTrue();
        assertThat(FailureStreak.NONE.isExpired(BACKOFF, START)).isTrue();
    }

    @Test
    void the_longest_backoffs_do_not_overflow() {
        RestartBackoff hours = new RestartBackoff(Duration.ofHours(1), Duration.ofHours(1));
        FailureStreak streak = new FailureStreak(Integer.MAX_VALUE - 1, START);

        assertThat(streak.withFailure(hours, START).restartAtNanos() - START)
                .isEqualTo(Duration.ofHours(1).toNanos());
    }
}
