package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * The last 100 round trips to one peer, and the probe timeout they give. A timeout that is too short only brings the
 * indirect probes forward; the verdict falls at the end of the protocol period, so nothing here marks a node unreachable.
 *
 * <p>Below 20 samples the estimate is that of RFC 6298, section 2, SRTT + max(G, 4 RTTVAR), with the clock's
 * granularity G of one microsecond. We depart from it in having no lower bound of one second: the caller's bounds take
 * its place. Karn's rule (section 3) is not needed, since every probe has a sequence number of its own. From 20 samples
 * on the estimate is their 99th percentile by nearest rank, drawn towards that of all peers as if ten samples had shown
 * the latter.
 *
 * <p>Samples are kept in whole microseconds, up to 35 minutes, in an array that grows as they come. Not thread safe.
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

    /** Knows nothing. */
    public RoundTripEstimator() {}

    /**
     * Takes one sample; the oldest of 100 is forgotten for it.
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

    /** How many samples there are, 0 to 100. */
    public int sampleCount() {
        return count;
    }

    /** What 99 of 100 round trips stay below, in nanoseconds; empty before the first sample. */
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
     * How long to wait for an answer before others are asked to probe: one and a half times the 99th percentile, but at
     * least {@code minNanos} and at most {@code maxNanos}, and {@code maxNanos} before the first sample. The local
     * health multiplier is the caller's to apply.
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

    /** A log-normal fit to the samples, mixed with that of all peers as if ten samples had shown the latter. */
    public RoundTripDistribution distribution(RoundTripPrior prior) {
        LogMoments moments = new LogMoments();
        for (int index = 0; index < count; index++) {
            moments.add(1_000L * samplesMicros[index], 1);
        }
        moments.add(prior.distribution(), PRIOR_WEIGHT);
        return moments.fitLogNormal();
    }

    /** RFC 6298, rules 2.2 and 2.3, over the samples in the order of their arrival: there are too few to have wrapped. */
    private long rfc6298EstimateNanos() {
        double smoothed = samplesMicros[0];
        double variation = smoothed / 2;
        for (int index = 1; index < count; index++) {
            variation += (Math.abs(smoothed - samplesMicros[index]) - variation) / 4;
            smoothed += (samplesMicros[index] - smoothed) / 8;
        }
        return (long) (1_000 * (smoothed + Math.max(1, 4 * variation)));
    }

    /** The largest sample, or of 100 the second largest. */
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

    /** {@code nanos} in microseconds, rounded up, at least 1. */
    static int toMicros(long nanos) {
        if (nanos < 0) {
            throw new IllegalArgumentException("roundTripNanos must be 0 or more, was " + nanos);
        }
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, nanos / 1_000 + (nanos % 1_000 == 0 ? 0 : 1)));
    }
}
