package dev.muster.runtime.settings;

import dev.muster.runtime.Profile;
import java.time.Duration;

/**
 * The timings of Pekko's membership protocol. A node takes them from its {@link Profile}, and the corresponding
 * {@code pekko.cluster} settings in {@code application.conf} override them.
 *
 * <p>These timings control how quickly membership changes spread. Unless one is overridden, gossip follows
 * changes instead of a timer, and heartbeats run at a quarter of their rate. Failure detection is configured under
 * {@code muster.swim}, and downing under {@code muster.downing}.
 *
 * @param gossipInterval how often members exchange their membership state, and how often the leader acts on it
 * @param heartbeatInterval how often Pekko sends a heartbeat over the direct link to a neighbor; must be shorter than
 *     {@code acceptablePause}
 * @param acceptablePause how long heartbeats may be missing before the direct link is suspected; should exceed the
 *     longest expected garbage collection or scheduling pause
 * @param seedTimeout how long a joining node waits for a member's reply before it tries another member
 */
public record ClusterTimings(
        Duration gossipInterval, Duration heartbeatInterval, Duration acceptablePause, Duration seedTimeout) {
    /**
     * Validates the timings.
     *
     * @throws IllegalArgumentException if a duration is not positive, or {@code acceptablePause} is not longer than
     *     {@code heartbeatInterval}
     */
    public ClusterTimings {
        requirePositive("gossipInterval", gossipInterval);
        requirePositive("heartbeatInterval", heartbeatInterval);
        requirePositive("seedTimeout", seedTimeout);
        requireLonger("acceptablePause", acceptablePause, "heartbeatInterval", heartbeatInterval);
    }

    /**
     * Returns the timings for nodes on one machine: gossip every 50 ms, a heartbeat every 300 ms, an acceptable pause
     * of 2 s and a seed timeout of 2 s.
     */
    public static ClusterTimings local() {
        return new ClusterTimings(
                Duration.ofMillis(50), Duration.ofMillis(300), Duration.ofSeconds(2), Duration.ofSeconds(2));
    }

    /**
     * Returns the timings for nodes on a local network: gossip every 200 ms, a heartbeat every 500 ms, an acceptable
     * pause of 3 s and a seed timeout of 5 s.
     */
    public static ClusterTimings lan() {
        return new ClusterTimings(
                Duration.ofMillis(200), Duration.ofMillis(500), Duration.ofSeconds(3), Duration.ofSeconds(5));
    }

    /**
     * Returns the timings for nodes on a wide-area network: gossip every 500 ms, a heartbeat every second, an
     * acceptable pause of 10 s and a seed timeout of 10 s.
     */
    public static ClusterTimings wan() {
        return new ClusterTimings(
                Duration.ofMillis(500), Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofSeconds(10));
    }

    private static void requirePositive(String name, Duration value) {
        if (value.isZero() || value.isNegative()) {
            throw new IllegalArgumentException(name + " must be positive, was " + value);
        }
    }

    private static void requireLonger(String name, Duration value, String boundName, Duration boundValue) {
        if (value.compareTo(boundValue) <= 0) {
            throw new IllegalArgumentException(
                    name + " must be longer than " + boundName + ", was " + value + " <= " + boundValue);
        }
    }
}
