package dev.muster.membership.phi;

/**
 * Accumulates the weighted mean and variance of the logarithms of round-trip times, to fit a log-normal distribution.
 */
final class LogMoments {
    /**
     * Keeps the distribution of a very regular peer from collapsing into a step function. At this deviation, 1 in 1,000
     * round trips takes more than twice the median.
     */
    private static final double MIN_DEVIATION = 0.25;

    private double weight;
    private double mean;
    private double sumOfSquaredDeviations;

    /** Adds a weighted sample with West's incremental algorithm (Communications of the ACM 22 (9), 1979). */
    void add(long roundTripNanos, double sampleWeight) {
        double log = StrictMath.log((double) Math.max(1, roundTripNanos));
        double delta = log - mean;
        weight += sampleWeight;
        mean += delta * sampleWeight / weight;
        sumOfSquaredDeviations += delta * sampleWeight * (log - mean);
    }

    /** Merges in {@code distribution} as if {@code sampleWeight} samples had been drawn from it. */
    void add(RoundTripDistribution distribution, double sampleWeight) {
        double delta = distribution.logMedian() - mean;
        double totalWeight = weight + sampleWeight;
        sumOfSquaredDeviations += distribution.logDeviation() * distribution.logDeviation() * sampleWeight
                + delta * delta * weight * sampleWeight / totalWeight;
        mean += delta * sampleWeight / totalWeight;
        weight = totalWeight;
    }

    /** Returns the log-normal distribution with the accumulated moments. At least one sample must have been added. */
    RoundTripDistribution fitLogNormal() {
        return new RoundTripDistribution(mean, Math.max(MIN_DEVIATION, Math.sqrt(sumOfSquaredDeviations / weight)));
    }
}
