package dev.muster.benchmarks.load;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * Samples zero-based ranks from a Zipf distribution, in which the probability of rank r is proportional to 1 / (r +
 * 1)^exponent. Sampling is exact: it looks up a uniform random number in a table of cumulative weights.
 */
public final class ZipfSampler {
    private final double[] cumulative;

    /** Creates a sampler over {@code ranks} ranks, which must be at least 1. */
    public ZipfSampler(int ranks, double exponent) {
        if (ranks < 1) {
            throw new IllegalArgumentException("ranks must be at least 1, was " + ranks);
        }
        cumulative = new double[ranks];
        double sum = 0;
        for (int rank = 0; rank < ranks; rank++) {
            sum += Math.pow(rank + 1, -exponent);
            cumulative[rank] = sum;
        }
    }

    public double probability(int rank) {
        double below = rank == 0 ? 0 : cumulative[rank - 1];
        return (cumulative[rank] - below) / cumulative[cumulative.length - 1];
    }

    public int nextRank(RandomGenerator random) {
        int position = Arrays.binarySearch(cumulative, random.nextDouble() * cumulative[cumulative.length - 1]);
        int rank = position < 0 ? -position - 1 : position + 1;
        return Math.min(rank, cumulative.length - 1);
    }
}
