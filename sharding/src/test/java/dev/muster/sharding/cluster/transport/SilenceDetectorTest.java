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
    void the_waits_grow_with_the_usual_round_trip() {
        for (int exchange = 0; exchange < 20; exchange++) {
            answerAfter(8);
        }

        assertThat(detector.ticksBeforeProbe()).isGreaterThanOrEqualTo(8);
        assertThat(ticksUntilSilent()).isBetween(14, 16);
    }

    @Test
    void one_outage_does_not_lengthen_the_waits() {
        answerAfter(200);

        assertThat(ticksUntilSilent()).isEqualTo(6);
    }

    @Test
    void many_silent_nodes_share_the_probes_of_one() {
        answerAfter(0);
        ticksUntilSilent();
        assertThat(detector.ticksBetweenProbes(10)).as("at first").isEqualTo(2);

        for (int tick = 0; tick < 4; tick++) {
            detector.tick(true, false);
        }

        assertThat(detector.ticksBetweenProbes(1)).isEqualTo(2);
        assertThat(detector.ticksBetweenProbes(10)).isEqualTo(20);
        assertThat(detector.ticksBetweenProbes(1000)).isEqualTo(30);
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
