package dev.muster.membership.record;

import java.time.Instant;
import java.util.random.RandomGenerator;

/**
 * Generates and compares cluster ids. An id contains the time at which the cluster was formed, so all nodes agree on
 * which of two clusters is older, regardless of their own clocks:
 *
 * <pre>{@code
 *   12 bits: all ones | 32 bits: epoch seconds on the founder's wall clock | 20 bits: random
 * }</pre>
 *
 * <p>Earlier Muster versions chose all 64 bits at random. Such an id counts as older than every id of this format,
 * unless its first 12 bits happen to be ones. If a founder's clock was wrong, the younger cluster may count as the
 * older one, but all nodes still agree.
 */
public final class ClusterIds {
    private static final int RANDOM_BITS = 20;
    private static final long MARKER = 0xFFFL << 52;
    private static final long MAX_SECONDS = 0xFFFF_FFFFL;

    private ClusterIds() {}

    /** Returns a new id for a cluster formed at the given time. The id is never 0. */
    public static long generate(long epochSeconds, RandomGenerator random) {
        long seconds = Math.min(MAX_SECONDS, Math.max(0, epochSeconds));
        return MARKER | seconds << RANDOM_BITS | random.nextLong() >>> (Long.SIZE - RANDOM_BITS);
    }

    /** Returns whether the first cluster was formed before the second, according to their ids. */
    public static boolean isOlder(long clusterId, long otherClusterId) {
        return Long.compareUnsigned(clusterId, otherClusterId) < 0;
    }

    /** Returns the end of the second in which a cluster was formed, or the epoch for an id without a time. */
    public static Instant formedBy(long clusterId) {
        return Instant.ofEpochSecond(
                (clusterId & MARKER) == MARKER ? (clusterId >>> RANDOM_BITS & MAX_SECONDS) + 1 : 0);
    }
}
