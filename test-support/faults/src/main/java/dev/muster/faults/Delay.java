package dev.muster.faults;

import dev.muster.faults.link.Chance;
import dev.muster.faults.marker.Internal;

/**
 * The latency distribution of a link: uniform between two bounds, plus an optional exponential tail. The wider the
 * range, the more often messages are reordered.
 *
 * @param leastNanos the minimum delay, at least 0
 * @param mostNanos the maximum delay before the tail is added; at least {@code leastNanos} and less than 2<sup>61</sup>
 * @param tailMeanNanos the mean of the exponential tail, or 0 for none; less than 2<sup>55</sup>, about 417 days
 */
public record Delay(long leastNanos, long mostNanos, long tailMeanNanos) {
    /** No delay. */
    public static final Delay NONE = between(0, 0);

    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if a value is out of range or the minimum exceeds the maximum
     */
    public Delay {
        if (leastNanos < 0 || mostNanos < leastNanos || mostNanos >= 1L << 61) {
            throw new IllegalArgumentException(
                    "delays must be ordered and at least 0, were " + leastNanos + " and " + mostNanos);
        }
        if (tailMeanNanos < 0 || tailMeanNanos >= 1L << 55) {
            throw new IllegalArgumentException("tailMeanNanos must be at least 0 and below 2^55, was " + tailMeanNanos);
        }
    }

    /** Returns a delay that is uniformly distributed between the two bounds, inclusive, and has no tail. */
    public static Delay between(long leastNanos, long mostNanos) {
        return new Delay(leastNanos, mostNanos, 0);
    }

    /** Returns a copy with an exponential tail of the given mean. */
    public Delay withTail(long meanNanos) {
        return new Delay(leastNanos, mostNanos, meanNanos);
    }

    /** Samples a delay in nanoseconds. The same random bits always give the same delay. */
    @Internal
    public long drawn(long bits) {
        long uniform = leastNanos + Chance.below(bits, mostNanos - leastNanos + 1);
        if (tailMeanNanos == 0) {
            return uniform;
        }
        return uniform + (long) (-tailMeanNanos * StrictMath.log(1 - Chance.unit(Chance.mixed(bits + 1))));
    }
}
