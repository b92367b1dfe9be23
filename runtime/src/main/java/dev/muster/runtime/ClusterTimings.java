package dev.muster.runtime;

import java.time.Duration;

/**
 * How quickly members act on what they know of each other. How quickly they notice that one is silent is SWIM's, see
 * {@code muster.swim} in membership's {@code reference.conf}; when it is downed, see {@code muster.downing} there.
 *
 * @param gossipInterval how often members exchange their view, and how often the leader acts on it
 * @param heartbeatInterval how often Pekko's own heartbeats try the direct link to a neighbor; shorter than
 *     {@code acceptablePause}
 * @param acceptablePause how long these may be missing before the direct link is in doubt; longer than the longest garbage
 *     collection and scheduling pause to be expected
 * @param seedTimeout how long to wait for the answer of a member before another is asked to let this node join
 */
public record ClusterTimings(
        Duration gossipInterval, Duration heartbeatInterval, Duration acceptablePause, Duration seedTimeout) {
    /** Checks every value and their order. */
    public ClusterTimings {
        requirePositive("gossipInterval", gossipInterval);
        requirePositive("heartbeatInterval", heartbeatInterval);
        requirePositive("seedTimeout", seedTimeout);
        requireLonger("acceptablePause", acceptablePause, "heartbeatInterval", heartbeatInterval);
    }

    /** For members on one machine. */
    public static ClusterTimings local() {
        return new ClusterTimings(
                Duration.ofMillis(50), Duration.ofMillis(300), Duration.ofSeconds(2), Duration.ofSeconds(2));
    }

    /** For members on one local network. */
    public static ClusterTimings lan() {
        return new ClusterTimings(
                Duration.ofMillis(200), Duration.ofMillis(500), Duration.ofSeconds(3), Duration.ofSeconds(5));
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
