package dev.muster.suites.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class TrendsTest {
    @Test
    void reports_steady_growth_as_drift() {
        Trends trends = trendOf(100, 105, 110, 115, 120, 125, 130, 135, 140, 145, 150, 155);

        assertThat(trends.describeDrifted()).containsExactly("heap: 120.0, then 150.0");
    }

    @Test
    void ignores_the_warm_up_and_a_single_spike() {
        Trends trends = trendOf(10, 50, 90, 100, 100, 100, 100, 100, 100, 105, 900, 105);

        assertThat(trends.describeDrifted()).isEmpty();
    }

    private static Trends trendOf(double... values) {
        Trends trends = new Trends();
        Arrays.stream(values).forEach(value -> trends.record("heap", value, 1.1));
        return trends;
    }
}
