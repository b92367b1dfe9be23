package dev.muster.membership.phi;

/** Collects the mean and the variance of the logarithm of round trips. */
final class LogMoments {
    /** So that a very regular peer's round trips do not become a step: 1 in 1 000 takes more than twice the median. */
    private static final double MIN_DEVIATION = 0.25;

    private double weight;
    private double mean;
    private double sumOfSquaredDeviations;

    /** Adds {@code sampleWeight} round trips of {@code roundTripNanos}. West, Communications of the ACM 22 (9), 1979. */
    void add(long roundTripNanos, double sampleWeight) {
        double log = StrictMath.log((double) Math.max(1, roundTripNanos));
        double delta = log - mean;
        weight += sampleWeight;
        mean += delta * sampleWeight / weight;
        sumOfSquaredDeviations += delta * sampleWeight * (log - mean);
    }

    /** Adds {@code sampleWeight} samples that are distributed like {@code distribution}. */
    void add(RoundTripDistribution distribution, double sampleWeight) {
        double delta = distribution.logMedian() - mean;
        double totalWeight = weight + sampleWeight;
        sumOfSquaredDeviations += distribution.logDeviation() * distribution.logDeviation() * sampleWeight
                + delta * delta * weight * sampleWeight / totalWeight;
        mean += delta * sampleWeight / totalWeight;
        weight = totalWeight;
    }

    /** The log-normal distribution with these moments; something must have been added. */
    RoundTripDistribution fitLogNormal() {
        return new RoundTripDistribution(mean, Math.max(MIN_DEVIATION, Math.sqrt(sumOfSquaredDeviations / weight)));
    }
}
