package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * A histogram of the last 1,000 round-trip times to all peers. It serves as the statistical prior for a peer that has
 * few samples of its own.
 *
 * <p>The histogram has 8 buckets per power of two, 232 in total. Recording takes constant time, and a query scans all
 * buckets. A bucket is represented by its upper bound, which overestimates by at most 12.5%. Not thread safe.
 */
@Pure
public final class RoundTripPrior {
    private static final int WINDOW = 1_000;
    private static final int INITIAL_CAPACITY = 32;
    private static final int BUCKETS = 232;
    private static final int BUCKETS_PER_OCTAVE_BITS = 3;
    private static final int MIN_SAMPLES_FOR_FIT = 20;

    private final short[] bucketCounts = new short[BUCKETS];
    private byte[] sampleBuckets = new byte[INITIAL_CAPACITY];
    private int count;
    private int nextIndex;

    /** Creates an empty histogram. */
    public RoundTripPrior() {}

    /**
     * Records a round-trip time to any peer, evicting the oldest sample if the window is full.
     *
     * @throws IllegalArgumentException if {@code roundTripNanos} is negative
     */
    public void record(long roundTripNanos) {
        int bucket = bucketOf(RoundTripEstimator.toMicros(roundTripNanos));
        if (count == sampleBuckets.length && count < WINDOW) {
            sampleBuckets = Arrays.copyOf(sampleBuckets, Math.min(WINDOW, 2 * count));
        }
        if (count == WINDOW) {
            bucketCounts[sampleBuckets[nextIndex] & 0xFF]--;
        } else {
            count++;
        }
        sampleBuckets[nextIndex] = (byte) bucket;
        bucketCounts[bucket]++;
        nextIndex = (nextIndex + 1) % WINDOW;
    }

    /** Returns the number of samples in the window, from 0 to 1,000. */
    public int sampleCount() {
        return count;
    }

    /**
     * Returns the nearest-rank 99th percentile, rounded up to the upper bound of its bucket, or empty if there are no
     * samples.
     */
    public OptionalLong p99Nanos() {
        int above = count - (99 * count + 99) / 100;
        for (int bucket = BUCKETS - 1; bucket >= 0; bucket--) {
            above -= bucketCounts[bucket];
            if (above < 0) {
                return OptionalLong.of(1_000L * upperBoundMicros(bucket));
            }
        }
        return OptionalLong.empty();
    }

    /**
     * Returns a log-normal fit of the samples, or {@link RoundTripDistribution#initialEstimate()} if there are fewer
     * than 20.
     */
    public RoundTripDistribution distribution() {
        if (count < MIN_SAMPLES_FOR_FIT) {
            return RoundTripDistribution.initialEstimate();
        }
        LogMoments moments = new LogMoments();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            if (bucketCounts[bucket] > 0) {
                moments.add(1_000L * upperBoundMicros(bucket), bucketCounts[bucket]);
            }
        }
        return moments.fitLogNormal();
    }

    /**
     * Below 16 µs, there is one bucket per microsecond. Above that, the four most significant bits select the bucket.
     */
    private static int bucketOf(int micros) {
        int shift = Math.max(0, Integer.SIZE - 1 - BUCKETS_PER_OCTAVE_BITS - Integer.numberOfLeadingZeros(micros));
        return (shift << BUCKETS_PER_OCTAVE_BITS) + (micros >>> shift);
    }

    private static long upperBoundMicros(int bucket) {
        int shift = Math.max(0, (bucket >>> BUCKETS_PER_OCTAVE_BITS) - 1);
        long leading = bucket - ((long) shift << BUCKETS_PER_OCTAVE_BITS);
        return ((leading + 1) << shift) - 1;
    }
}
