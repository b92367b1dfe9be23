package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.RestartBackoff;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RestartTrackerTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final RestartTracker restartTracker =
            new RestartTracker(new RestartBackoff(Duration.ofMillis(100), Duration.ofSeconds(1)));

    @Test
    void counts_consecutive_failures_per_entity() {
        assertThat(restartTracker.failureStreak("a")).isEqualTo(FailureStreak.NONE);

        assertThat(restartTracker.recordFailure("a", 0, false, false)).isEqualTo(new FailureStreak(1, 0));
        assertThat(restartTracker.recordFailure("a", 5, false, false)).isEqualTo(new FailureStreak(2, 100_000_005));
        assertThat(restartTracker.recordFailure("b", 5, false, false)).isEqualTo(new FailureStreak(1, 5));

        assertThat(restartTracker.failureStreak("a")).isEqualTo(new FailureStreak(2, 100_000_005));
        assertThat(restartTracker.failureStreak("c")).isEqualTo(FailureStreak.NONE);
    }

    @Test
    void removes_expired_streaks_after_many_failures() {
        for (int i = 0; i < 999; i++) {
            restartTracker.recordFailure("old " + i, 0, false, false);
        }

        restartTracker.recordFailure("new", SECOND, false, false);

        assertThat(restartTracker.size()).isEqualTo(1);
    }

    @Test
    void an_entity_beyond_the_tracking_limit_restarts_without_backoff() {
        for (int i = 0; i < RestartTracker.MAX_TRACKED_ENTITIES; i++) {
            restartTracker.recordFailure("entity " + i, 0, false, false);
        }

        restartTracker.recordFailure("one more", 0, false, false);

        assertThat(restartTracker.recordFailure("one more", 0, false, false)).isEqualTo(new FailureStreak(1, 0));
        assertThat(restartTracker.recordFailure("entity 7", 0, false, false).count())
                .as("known ones go on")
                .isEqualTo(2);
        assertThat(restartTracker.size()).isEqualTo(RestartTracker.MAX_TRACKED_ENTITIES);
    }
}
