package dev.muster.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ZipfSamplerTest {
    @Test
    void probabilities_sum_to_one_and_follow_zipfs_law() {
        ZipfSampler zipf = new ZipfSampler(1000, 0.99);

        assertThat(IntStream.range(0, 1000).mapToDouble(zipf::probability).sum())
                .isCloseTo(1, within(1e-9));
        assertThat(zipf.probability(0) / zipf.probability(9)).isCloseTo(Math.pow(10, 0.99), within(1e-6));
    }

    @Test
    void sampled_frequencies_match_the_probabilities() {
        ZipfSampler zipf = new ZipfSampler(100, 0.99);
        SplittableRandom random = new SplittableRandom(7);
        int draws = 400_000;
        int[] drawn = new int[100];

        for (int draw = 0; draw < draws; draw++) {
            drawn[zipf.nextRank(random)]++;
        }

        for (int rank : new int[] {0, 1, 9, 99}) {
            assertThat(drawn[rank] / (double) draws)
                    .as("rank %d", rank)
                    .isCloseTo(zipf.probability(rank), within(4 * Math.sqrt(zipf.probability(rank) / draws)));
        }
    }

    @Test
    void exponent_zero_gives_a_uniform_distribution() {
        ZipfSampler zipf = new ZipfSampler(4, 0);

        assertThat(IntStream.range(0, 4).mapToDouble(zipf::probability).toArray())
                .containsExactly(0.25, 0.25, 0.25, 0.25);
    }

    @Test
    void sampled_keys_are_deterministic_and_differ_between_senders() {
        for (KeyDistribution keys : KeyDistribution.values()) {
            assertThat(keys.sampleEntityIndexes(200, 0, 1000)).containsExactly(keys.sampleEntityIndexes(200, 0, 1000));
            assertThat(keys.sampleEntityIndexes(200, 0, 1000)).isNotEqualTo(keys.sampleEntityIndexes(200, 1, 1000));
        }
    }
}
