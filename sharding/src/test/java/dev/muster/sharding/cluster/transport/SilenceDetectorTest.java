package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SilenceDetectorTest {
    private final SilenceDetector detector = new SilenceDetector();

    @Test
    void a_node_that_owes_credit_is_silent_after_six_ticks_and_until_the_next_credit() {
        assertThat(ticksUntilSilent()).isEqualTo(6);
        assertThat(detector.tick(true, false)).isTrue();

        assertThat(detector.tick(true, true)).isFalse();
    }

    @Test
    void a_node_that_owes_nothing_is_never_silent() {
        for (int tick = 0; tick < 100; tick++) {
            assertThat(detector.tick(false, false)).isFalse();
        }
    }

    @Test
    void the_wait_grows_with_the_usual_round_trip() {
        for (int exchange = 0; exchange < 20; exchange++) {
            answerAfter(8);
        }

        assertThat(ticksUntilSilent()).isBetween(14, 16);
    }

    @Test
    void one_outage_does_not_lengthen_the_wait() {
        answerAfter(200);

        assertThat(ticksUntilSilent()).isEqualTo(6);
    }

    private void answerAfter(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            detector.tick(true, false);
        }
        detector.tick(false, true);
    }

    private int ticksUntilSilent() {
        int ticks = 1;
        while (!detector.tick(true, false)) {
            ticks++;
        }
        return ticks;
    }
}
