package dev.muster.membership.phi;

import java.time.Duration;

/**
 * Settings of an {@link AccrualDetector}. {@link #pekkoDefaults()} returns the defaults.
 *
 * @param window the number of heartbeat intervals to keep. A larger window gives fewer false suspicions but adapts more
 *     slowly. From 2 to 10,000; default 1,000, as in the paper
 * @param minimumDeviation the lower bound of the standard deviation, so that very regular heartbeats do not make the
 *     detector oversensitive. From 1 µs to 1 hour; default 100 ms
 * @param acceptablePause the silence that is tolerated on top of the mean interval, to allow for garbage collection and
 *     packet loss. From 0 to 1 hour; default 3 s
 * @param firstEstimate the interval to assume until one has been measured. Set it to the heartbeat interval. From 1 µs
 *     to 1 hour; default 1 s
 * @param outageLevel the φ at or above which a silence counts as an outage; the interval that ends an outage is not
 *     sampled. Set it to the caller's failure threshold. Positive and finite; default 8
 */
public record AccrualSettings(
        int window, Duration minimumDeviation, Duration acceptablePause, Duration firstEstimate, double outageLevel) {
    /** The maximum value of {@link #window()}. */
    public static final int MAX_SAMPLES = 10_000;

    private static final Duration MAX_DURATION = Duration.ofHours(1);
    private static final Duration MIN_DURATION = Duration.ofNanos(1_000);

    public AccrualSettings {
        if (window < 2 || window > MAX_SAMPLES) {
            throw new IllegalArgumentException("window must be between 2 and " + MAX_SAMPLES + ", was " + window);
        }
        requireBetween(MIN_DURATION, "minimumDeviation", minimumDeviation);
        requireBetween(Duration.ZERO, "acceptablePause", acceptablePause);
        requireBetween(MIN_DURATION, "firstEstimate", firstEstimate);
        if (!(outageLevel > 0 && outageLevel < Double.POSITIVE_INFINITY)) {
            throw new IllegalArgumentException("outageLevel must be above 0 and finite, was " + outageLevel);
        }
    }

    /** Returns the default settings of Pekko Cluster's own failure detector. */
    public static AccrualSettings pekkoDefaults() {
        return new AccrualSettings(1_000, Duration.ofMillis(100), Duration.ofSeconds(3), Duration.ofSeconds(1), 8);
    }

    private static void requireBetween(Duration min, String name, Duration value) {
        if (value.compareTo(min) < 0 || value.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(
                    name + " must be between " + min + " and " + MAX_DURATION + ", was " + value);
        }
    }
}
