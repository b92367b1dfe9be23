package dev.muster.benchmarks.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WatchTest {
    @ParameterizedTest
    @CsvSource({
        "0.05, 0.4, 1.1,  false",
        "0.30, 0.4, 1.1,  true",
        "0.05, 3.0, 1.1,  true",
        "0.05, 0.4, 2.0,  true",
        "0.05, 0.4, 0.5,  true"
    })
    void a_run_on_a_loaded_stalled_or_changing_machine_says_so(
            double foreignShare, double stallSeconds, double slowdown, boolean isDisturbed) {
        Watch.Sighting sighting = new Watch.Sighting(foreignShare, stallSeconds, slowdown);

        assertThat(sighting.lines()).hasSize(isDisturbed ? 2 : 1);
    }

    @Test
    void what_is_seen_are_shares_and_times() {
        try (Watch watch = Watch.begin()) {
            Watch.Sighting sighting = watch.sighting();

            assertThat(sighting.foreignShare()).isBetween(0.0, 1.5);
            assertThat(sighting.slowdown()).isPositive();
        }
    }
}
