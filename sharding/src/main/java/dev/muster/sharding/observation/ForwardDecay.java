package dev.muster.sharding.observation;

import java.time.Duration;

/**
 * Exponential decay without touching what decays: instead of shrinking all counters as time goes by, later events weigh more
 * (forward decay: Cormode, Shkapenyuk, Srivastava and Xu, ICDE 2009, section III). Not thread safe.
 *
 * <p>Weights double with each half-life. Before they get too large the owner has to scale its counters: see {@link #advanceTo}.
 */
final class ForwardDecay {
    private static final double RESCALE_THRESHOLD = 1L << 40;

    private final double decayRatePerNano;
    private final long startNanos;
    private long landmarkNanos;
    private long currentNanos;
    private double weight = 1;

    ForwardDecay(Duration halfLife, long nowNanos) {
        if (halfLife.isNegative() || halfLife.toMillis() < 100 || halfLife.toDays() > 1) {
            throw new IllegalArgumentException("halfLife must be between 100 ms and a day, was " + halfLife);
        }
        decayRatePerNano = Math.log(2) / halfLife.toNanos();
        startNanos = nowNanos;
        landmarkNanos = nowNanos;
        currentNanos = nowNanos;
    }

    /** Goes on to {@code nowNanos}; by what all counters must be multiplied first, mostly 1. Time that goes back stands still. */
    double advanceTo(long nowNanos) {
        if (nowNanos - currentNanos <= 0) {
            return 1;
        }
        currentNanos = nowNanos;
        weight = Math.exp(decayRatePerNano * (nowNanos - landmarkNanos));
        if (weight < RESCALE_THRESHOLD) {
            return 1;
        }
        double factor = 1 / weight;
        landmarkNanos = nowNanos;
        weight = 1;
        return factor;
    }

    /** What an event weighs at the time reached. */
    double currentWeight() {
        return weight;
    }

    /**
     * By what a counter is to be multiplied to make it a rate per second at the time reached. A steady rate r has made a
     * counter of r (1 - e^-at) / a after the time t.
     */
    double ratePerSecondFactor() {
        double warmUpFraction = -Math.expm1(-decayRatePerNano * Math.max(1_000_000_000L, currentNanos - startNanos));
        return decayRatePerNano * 1e9 / (weight * warmUpFraction);
    }
}
