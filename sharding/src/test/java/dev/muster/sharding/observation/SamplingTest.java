package dev.muster.sharding.observation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.IntSummaryStatistics;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SamplingTest {
    private static final long SECOND = 1_000_000_000;
    private static final int MOST_PER_SECOND = 20_000;

    private final Sampling sampling = new Sampling(1, MOST_PER_SECOND);

    @Test
    void up_to_the_limit_each_step_is_timed() {
        secondWith(MOST_PER_SECOND);

        assertThat(secondWith(MOST_PER_SECOND).getCount()).isEqualTo(MOST_PER_SECOND);
    }

    @Test
    void beyond_it_few_are_timed_whose_weights_add_up_to_all() {
        secondWith(1_000_000);

        IntSummaryStatistics timed = secondWith(1_000_000);

        assertThat(timed.getCount()).isBetween(MOST_PER_SECOND / 2L, (long) MOST_PER_SECOND);
        assertThat(timed.getSum()).isCloseTo(1_000_000, withinPercentage(10));
    }

    @Test
    void after_a_burst_each_step_is_timed_again() {
        secondWith(1_000_000);
        secondWith(10);

        assertThat(secondWith(10).getCount()).isEqualTo(10);
    }

    @Test
    void no_weight_is_below_the_least() {
        Sampling sparse = new Sampling(16, MOST_PER_SECOND);
        sparse.adapt(SECOND);

        assertThat(IntStream.range(0, 10_000).map(step -> sparse.next())).containsOnly(0, 16);
    }

    private IntSummaryStatistics secondWith(int steps) {
        IntSummaryStatistics timed = IntStream.range(0, steps)
                .map(step -> sampling.next())
                .filter(weight -> weight > 0)
                .summaryStatistics();
        sampling.adapt(SECOND);
        return timed;
    }
}
