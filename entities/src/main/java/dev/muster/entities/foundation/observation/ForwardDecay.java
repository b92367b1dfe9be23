package dev.muster.entities.foundation.observation;

import java.time.Duration;

/**
 * Implements exponential decay without updating every counter. Instead of shrinking the counters over time, it gives
 * later events a higher weight (forward decay: Cormode, Shkapenyuk, Srivastava and Xu, ICDE 2009, section III). Not
 * thread safe.
 *
 * <p>Weights double with each half-life. Before they grow too large, the owner has to rescale its counters; see
 * {@link #advanceTo}.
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

    /**
     * Advances the clock and returns the factor by which the owner must multiply all of its counters, which is usually
     * 1. A time earlier than the current one is ignored.
     */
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

    /** Returns the weight of an event at the current time. */
    double currentWeight() {
        return weight;
    }

    /**
     * Returns the factor that converts a counter to a rate per second at the current time. With the decay rate a, a
     * steady event rate r yields a counter of r (1 - e^-at) / a after the time t.
     */
    double ratePerSecondFactor() {
        double warmUpFraction = -Math.expm1(-decayRatePerNano * Math.max(1_000_000_000L, currentNanos - startNanos));
        return decayRatePerNano * 1e9 / (weight * warmUpFraction);
    }
}
