package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PercentileTest {
    @Test
    void percentile_is_one_of_the_values_regardless_of_their_order() {
        double[] values =
                IntStream.rangeClosed(1, 200).mapToDouble(value -> 201 - value).toArray();

        assertThat(Percentile.of(values, 0.5)).isEqualTo(100);
        assertThat(Percentile.of(values, 0.99)).isEqualTo(198);
        assertThat(Percentile.of(values, 1)).isEqualTo(200);
    }

    @Test
    void p99_of_a_small_sample_is_the_maximum() {
        assertThat(Percentile.of(new double[] {3, 1, 2}, 0.99)).isEqualTo(3);
        assertThat(Percentile.of(new double[0], 0.99)).isZero();
    }
}
