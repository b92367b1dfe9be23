package dev.muster.membership.retry;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * A delay that doubles with each consecutive failure, from a minimum up to a maximum. No count of failures overflows.
 *
 * @param minNanos the delay after the first failure
 * @param maxNanos the longest delay before jitter is applied
 */
@Pure
public record Backoff(long minNanos, long maxNanos) {
    /** The longest delay after a failure of the store. Work can wait for several in a row when the store returns. */
    public static final Duration MAX_STORE_DELAY = Duration.ofSeconds(1);

    /** The fraction by which jitter may shorten or lengthen a delay. */
    private static final double JITTER = 0.25;

    public Backoff {
        if (minNanos < 0 || maxNanos < minNanos) {
            throw new IllegalArgumentException(
                    "minNanos must be from 0 to maxNanos (" + maxNanos + "), was " + minNanos);
        }
    }

    public static Backoff between(Duration min, Duration max) {
        return new Backoff(min.toNanos(), max.toNanos());
    }

    /** Returns a backoff that stops growing after it has doubled {@code maxDoublings} times. */
    public static Backoff doubling(long minNanos, int maxDoublings) {
        return new Backoff(minNanos, doubled(minNanos, maxDoublings));
    }

    /** Returns this backoff limited to {@link #MAX_STORE_DELAY}, for a failure that the store has caused (ADR 96). */
    public Backoff forStore() {
        long limitNanos = MAX_STORE_DELAY.toNanos();
        return new Backoff(Math.min(minNanos, limitNanos), Math.min(maxNanos, limitNanos));
    }

    /** Counts a failure unless the delay is at its maximum, so that an outage does not inflate a shared count. */
    public int countFailure(int failures) {
        return failures > 0 && delayNanos(failures) == maxNanos ? failures : failures + 1;
    }

    /** Returns the delay after this many consecutive failures. A count below 1 counts as 1. */
    public long delayNanos(int failures) {
        return Math.min(maxNanos, doubled(minNanos, Math.max(1, failures) - 1));
    }

    public Duration delay(int failures) {
        return Duration.ofNanos(delayNanos(failures));
    }

    /**
     * Returns 75% to 125% of {@link #delayNanos}, so that callers that failed together do not retry together. Delays at
     * the maximum are spread too, and can therefore exceed it.
     *
     * @param random a uniformly distributed number from 0 to 1
     */
    public long jitteredNanos(int failures, double random) {
        if (!(random >= 0 && random <= 1)) {
            throw new IllegalArgumentException("random must be from 0 to 1, was " + random);
        }
        return (long) (delayNanos(failures) * (1 - JITTER + 2 * JITTER * random));
    }

    /** Returns the delay that follows {@code previous}, which is zero before the first failure. */
    public Duration after(Duration previous) {
        return Duration.ofNanos(Math.min(maxNanos, Math.max(minNanos, doubled(previous.toNanos(), 1))));
    }

    private static long doubled(long nanos, int times) {
        return nanos == 0 || times < Long.numberOfLeadingZeros(nanos) ? nanos << times : Long.MAX_VALUE;
    }
}
