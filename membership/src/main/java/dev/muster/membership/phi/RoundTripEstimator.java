package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * Estimates the round-trip time to one peer from the last 100 samples, and derives the probe timeout from it. A timeout
 * that is too short only starts the indirect probes earlier, because a probe does not fail before the end of the
 * protocol period.
 *
 * <p>With fewer than 20 samples, the estimate is SRTT + max(G, 4 RTTVAR) from RFC 6298, section 2, with a clock
 * granularity G of one microsecond. The caller's bounds replace the RFC's lower bound of one second. Karn's rule
 * (section 3) is not needed, because every probe has its own sequence number. With 20 or more samples, the estimate is
 * their nearest-rank 99th percentile, averaged with that of the {@link RoundTripPrior}, which has the weight of ten
 * samples.
 *
 * <p>Samples are stored as whole microseconds, capped at about 35 minutes, in an array that grows on demand. Not thread
 * safe.
 */
@Pure
public final class RoundTripEstimator {
    private static final int WINDOW = 100;
    private static final int INITIAL_CAPACITY = 8;
    private static final int MIN_SAMPLES_FOR_PERCENTILE = 20;
    private static final int PRIOR_WEIGHT = 10;
    private static final int[] NO_SAMPLES = {};

    private int[] samplesMicros = NO_SAMPLES;
    private int count;
    private int nextIndex;

    /** Creates an estimator without samples. */
    public RoundTripEstimator() {}

    /**
     * Records a round-trip time, evicting the oldest sample if the window is full.
     *
     * @throws IllegalArgumentException if {@code roundTripNanos} is negative
     */
    public void record(long roundTripNanos) {
        int micros = toMicros(roundTripNanos);
        if (count == samplesMicros.length && count < WINDOW) {
            samplesMicros = Arrays.copyOf(samplesMicros, Math.min(WINDOW, Math.max(INITIAL_CAPACITY, 2 * count)));
        }
        samplesMicros[nextIndex] = micros;
        nextIndex = (nextIndex + 1) % WINDOW;
        count = Math.min(WINDOW, count + 1);
    }

    /** Returns the number of samples in the window, from 0 to 100. */
    public int sampleCount() {
        return count;
    }

    /** Returns the estimated 99th percentile of the round-trip time, or empty if there are no samples. */
    public OptionalLong p99Nanos(RoundTripPrior prior) {
        if (count == 0) {
            return OptionalLong.empty();
        }
        if (count < MIN_SAMPLES_FOR_PERCENTILE) {
            return OptionalLong.of(rfc6298EstimateNanos());
        }
        long peerNanos = 1_000L * sampleP99Micros();
        long priorNanos = prior.p99Nanos().orElse(peerNanos);
        return OptionalLong.of((count * peerNanos + PRIOR_WEIGHT * priorNanos) / (count + PRIOR_WEIGHT));
    }

    /**
     * Returns how long to wait for a direct ack before starting indirect probes: 1.5 times the 99th percentile, clamped
     * to the given bounds, or {@code maxNanos} if there are no samples. The caller applies the local health multiplier.
     *
     * @throws IllegalArgumentException unless 0 &lt; {@code minNanos} &lt;= {@code maxNanos}
     */
    public long probeTimeoutNanos(RoundTripPrior prior, long minNanos, long maxNanos) {
        if (minNanos <= 0 || minNanos > maxNanos) {
            throw new IllegalArgumentException(
                    "minNanos must be between 1 and maxNanos = " + maxNanos + ", was " + minNanos);
        }
        OptionalLong percentile = p99Nanos(prior);
        if (percentile.isEmpty()) {
            return maxNanos;
        }
        return Math.max(minNanos, Math.min(maxNanos, percentile.getAsLong() / 2 * 3));
    }

    /** Returns a log-normal fit of the samples combined with {@code prior}, which has the weight of ten samples. */
    public RoundTripDistribution distribution(RoundTripPrior prior) {
        LogMoments moments = new LogMoments();
        for (int index = 0; index < count; index++) {
            moments.add(1_000L * samplesMicros[index], 1);
        }
        moments.add(prior.distribution(), PRIOR_WEIGHT);
        return moments.fitLogNormal();
    }

    /**
     * Applies rules 2.2 and 2.3 of RFC 6298. With so few samples the ring buffer has not wrapped, so they are in
     * arrival order.
     */
    private long rfc6298EstimateNanos() {
        double smoothed = samplesMicros[0];
        double variation = smoothed / 2;
        for (int index = 1; index < count; index++) {
            variation += (Math.abs(smoothed - samplesMicros[index]) - variation) / 4;
            smoothed += (samplesMicros[index] - smoothed) / 8;
        }
        return (long) (1_000 * (smoothed + Math.max(1, 4 * variation)));
    }

    /**
     * Returns the nearest-rank 99th percentile, which is the largest sample, or the second largest once there are 100.
     */
    private int sampleP99Micros() {
        int largest = 0;
        int secondLargest = 0;
        for (int index = 0; index < count; index++) {
            int sample = samplesMicros[index];
            secondLargest = Math.max(secondLargest, Math.min(largest, sample));
            largest = Math.max(largest, sample);
        }
        return count < WINDOW ? largest : secondLargest;
    }

    /** Converts to microseconds, rounding up to at least 1. */
    static int toMicros(long nanos) {
        if (nanos < 0) {
            throw new IllegalArgumentException("roundTripNanos must be 0 or more, was " + nanos);
        }
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, nanos / 1_000 + (nanos % 1_000 == 0 ? 0 : 1)));
    }
}
