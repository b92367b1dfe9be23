package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.SwimState.LocalHealth;
import org.junit.jupiter.api.Test;

/**
 * Tests the local health score of Lifeguard section IV.A, which ranges from 0 to 8 and scales durations by 1 + score.
 */
class LocalHealthTest {
    private final LocalHealth health = new LocalHealth();

    @Test
    void the_score_stays_between_0_and_8() {
        health.improve();
        assertThat(health.score()).isZero();

        for (int failure = 0; failure < 20; failure++) {
            health.worsen(2);
        }
        assertThat(health.score()).isEqualTo(8);

        health.improve();
        assertThat(health.score()).isEqualTo(7);
    }

    @Test
    void scales_durations_by_one_plus_the_score() {
        assertThat(health.scale(1_000)).isEqualTo(1_000);

        health.worsen(8);

        assertThat(health.scale(1_000)).isEqualTo(9_000);
    }
}
