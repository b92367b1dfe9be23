package dev.muster.entities.foundation.observation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.IntSummaryStatistics;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdaptiveSamplerTest {
    private static final long SECOND = 1_000_000_000;
    private static final int MAX_PER_SECOND = 20_000;

    private final AdaptiveSampler sampler = new AdaptiveSampler(1, MAX_PER_SECOND);

    @Test
    void up_to_the_limit_each_step_is_timed() {
        secondWith(MAX_PER_SECOND);

        assertThat(secondWith(MAX_PER_SECOND).getCount()).isEqualTo(MAX_PER_SECOND);
    }

    @Test
    void above_the_limit_few_steps_are_timed_and_their_weights_add_up_to_the_total() {
        secondWith(1_000_000);

        IntSummaryStatistics timed = secondWith(1_000_000);

        assertThat(timed.getCount()).isBetween(MAX_PER_SECOND / 2L, (long) MAX_PER_SECOND);
        assertThat(timed.getSum()).isCloseTo(1_000_000, withinPercentage(10));
    }

    @Test
    void after_a_burst_each_step_is_timed_again() {
        secondWith(1_000_000);
        secondWith(10);

        assertThat(secondWith(10).getCount()).isEqualTo(10);
    }

    @Test
    void no_weight_is_below_the_minimum() {
        AdaptiveSampler sparse = new AdaptiveSampler(16, MAX_PER_SECOND);
        sparse.adaptToLoad(SECOND);

        assertThat(IntStream.range(0, 10_000).map(step -> sparse.nextSampleWeight()))
                .containsOnly(0, 16);
    }

    private IntSummaryStatistics secondWith(int steps) {
        IntSummaryStatistics timed = IntStream.range(0, steps)
                .map(step -> sampler.nextSampleWeight())
                .filter(weight -> weight > 0)
                .summaryStatistics();
        sampler.adaptToLoad(SECOND);
        return timed;
    }
}
