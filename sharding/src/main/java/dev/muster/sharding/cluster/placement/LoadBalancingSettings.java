package dev.muster.sharding.cluster.placement;

import java.time.Duration;

/**
 * The settings under {@code muster.load-balancing}.
 *
 * @param enabled whether busy shards move away from overloaded nodes
 * @param minRate the messages per second below which a node is never overloaded; at least 1
 * @param interval how long the load is measured before a move, and how long the cluster rests after one; from five
 *     seconds to one hour
 */
public record LoadBalancingSettings(boolean enabled, int minRate, Duration interval) {
    public LoadBalancingSettings {
        if (minRate < 1) {
            throw new IllegalArgumentException("muster.load-balancing.min-rate must be at least 1, was " + minRate);
        }
        if (interval.compareTo(Duration.ofSeconds(5)) < 0 || interval.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException(
                    "muster.load-balancing.interval must be from 5 s to 1 h, was " + interval.toMillis() + " ms");
        }
    }
}
