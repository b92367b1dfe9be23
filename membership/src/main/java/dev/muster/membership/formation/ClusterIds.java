package dev.muster.membership.formation;

import java.util.random.RandomGenerator;

/**
 * The ids of clusters. An id says when its cluster was formed, so that all who compare two clusters find the same one older, whatever
 * their own clocks say:
 *
 * <pre>{@code
 *   12 bits: all ones | 32 bits: seconds since 1970, by the founder's wall clock | 20 bits: chance
 * }</pre>
 *
 * <p>Earlier releases drew all 64 bits. Such a cluster is older than any of these unless the first twelve happen to be ones. Where a
 * founder's clock was wrong the younger cluster counts as the older one, for everybody.
 */
final class ClusterIds {
    private static final int RANDOM_BITS = 20;
    private static final long MARKER = 0xFFFL << 52;
    private static final long MAX_SECONDS = 0xFFFF_FFFFL;

    private ClusterIds() {}

    /** An id for a cluster that is formed now; never 0. */
    static long generate(long epochSeconds, RandomGenerator random) {
        long seconds = Math.min(MAX_SECONDS, Math.max(0, epochSeconds));
        return MARKER | seconds << RANDOM_BITS | random.nextLong() >>> (Long.SIZE - RANDOM_BITS);
    }

    /** Whether the cluster {@code clusterId} was formed before {@code otherClusterId}. */
    static boolean isOlder(long clusterId, long otherClusterId) {
        return Long.compareUnsigned(clusterId, otherClusterId) < 0;
    }
}
