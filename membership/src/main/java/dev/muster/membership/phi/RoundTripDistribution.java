package dev.muster.membership.phi;

/**
 * A log-normal distribution of round-trip times: the natural logarithm of the time in nanoseconds is normally
 * distributed.
 *
 * @param logMedian the mean of the logarithm, which equals the logarithm of the median; must be finite
 * @param logDeviation the standard deviation of the logarithm; must be positive and finite
 */
public record RoundTripDistribution(double logMedian, double logDeviation) {
    private static final RoundTripDistribution INITIAL_ESTIMATE =
            new RoundTripDistribution(StrictMath.log(10_000_000), 1.5);

    public RoundTripDistribution {
        if (!Double.isFinite(logMedian)) {
            throw new IllegalArgumentException("logMedian must be finite, was " + logMedian);
        }
        if (!(logDeviation > 0 && logDeviation < Double.POSITIVE_INFINITY)) {
            throw new IllegalArgumentException("logDeviation must be above 0 and finite, was " + logDeviation);
        }
    }

    /**
     * Returns the distribution to assume before there are measurements: a median of 10 ms and a 99th percentile of 330
     * ms.
     */
    public static RoundTripDistribution initialEstimate() {
        return INITIAL_ESTIMATE;
    }

    /**
     * Returns the probability that a round trip takes longer than {@code nanos}, which is 1 if {@code nanos} is not
     * positive.
     */
    public double probabilityLongerThan(long nanos) {
        return nanos <= 0 ? 1 : NormalTail.probability((StrictMath.log((double) nanos) - logMedian) / logDeviation);
    }
}
