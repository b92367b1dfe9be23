package dev.muster.membership.formation;

import dev.muster.membership.marker.Internal;
import java.time.Duration;

/**
 * The source of contact points, the quorum and the timeouts for forming a cluster. Use the same settings on every node.
 * Start from one of the presets {@link #local}, {@link #lan} and {@link #wan}; a Muster {@code Node} chooses among
 * them with {@code muster.profile}.
 *
 * @param source the source of contact points, set by {@code muster.seeds} or {@code muster.discovery}. A list must be
 *     identical on every node that appears in it, because when all listed nodes are present they form a cluster without
 *     waiting for votes from before a restart to expire
 * @param initialNodes the number of nodes that must vote before a cluster is formed, and must join it before it is
 *     confirmed; from 1 to 1000, set by {@code muster.initial-nodes}. Two clusters cannot form as long as this is more
 *     than half of the nodes that can vote. With 1, the contact point with the lowest address forms a cluster by
 *     itself. The default for a list is a majority of the list, and for the store it is 1; other sources have no
 *     default
 * @param stableFor how long the contact points, and the set of live nodes among them, must stay unchanged before a node
 *     requests votes. It must not be negative, and should exceed the time that gossip takes to reach all nodes. The
 *     presets use 1 s (local), 3 s (lan) and 5 s (wan)
 * @param confirmWithin the time from the start of an attempt within which the new cluster must reach
 *     {@code initialNodes} members, or else is dissolved; at least four times {@code attemptTimeout}. A vote lasts
 *     twice this long. A node counts as young for 1.5 times this long after it starts, because it may have voted before
 *     a restart. The presets use 5 s (local), 8 s (lan) and 20 s (wan)
 * @param attemptTimeout how long a candidate collects votes. It must be positive, and should cover several round trips.
 *     The presets use 1 s (local), 2 s (lan) and 5 s (wan)
 * @param discoveryInterval the time between two lookups of the contact points; must be positive. The presets use 1 s
 *     (local), 2 s (lan) and 5 s (wan), but a Muster {@code Node} uses {@code muster.discovery.interval}, which
 *     defaults to 2 s
 */
public record FormationSettings(
        ContactSource source,
        int initialNodes,
        Duration stableFor,
        Duration confirmWithin,
        Duration attemptTimeout,
        Duration discoveryInterval) {
    /** The maximum value of {@link #initialNodes()}. */
    public static final int MOST_INITIAL_NODES = 1_000;

    /**
     * Creates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range, or if {@code confirmWithin} is less than four times
     *     {@code attemptTimeout}
     */
    public FormationSettings {
        if (initialNodes < 1 || initialNodes > MOST_INITIAL_NODES) {
            throw new IllegalArgumentException("initialNodes must be between 1 and 1000, was " + initialNodes);
        }
        requirePositive("attemptTimeout", attemptTimeout);
        requirePositive("discoveryInterval", discoveryInterval);
        if (stableFor.isNegative()) {
            throw new IllegalArgumentException("stableFor must not be negative, was " + stableFor);
        }
        if (confirmWithin.compareTo(attemptTimeout.multipliedBy(4)) < 0) {
            throw new IllegalArgumentException("confirmWithin must be at least four times attemptTimeout, was "
                    + confirmWithin + " with attemptTimeout " + attemptTimeout);
        }
    }

    /**
     * Returns the preset for nodes on one machine: {@code stableFor} is 1 s, {@code confirmWithin} is 5 s, and the
     * attempt timeout and discovery interval are 1 s.
     *
     * @throws IllegalArgumentException if {@code initialNodes} is not between 1 and 1000
     */
    public static FormationSettings local(ContactSource source, int initialNodes) {
        return withTimings(source, initialNodes, Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofSeconds(1));
    }

    /**
     * Returns the preset for nodes on one local network: {@code stableFor} is 3 s, {@code confirmWithin} is 8 s, and
     * the attempt timeout and discovery interval are 2 s.
     *
     * @throws IllegalArgumentException if {@code initialNodes} is not between 1 and 1000
     */
    public static FormationSettings lan(ContactSource source, int initialNodes) {
        return withTimings(source, initialNodes, Duration.ofSeconds(3), Duration.ofSeconds(8), Duration.ofSeconds(2));
    }

    /**
     * Returns the preset for nodes on a wide area network: {@code stableFor} is 5 s, {@code confirmWithin} is 20 s, and
     * the attempt timeout and discovery interval are 5 s.
     *
     * @throws IllegalArgumentException if {@code initialNodes} is not between 1 and 1000
     */
    public static FormationSettings wan(ContactSource source, int initialNodes) {
        return withTimings(source, initialNodes, Duration.ofSeconds(5), Duration.ofSeconds(20), Duration.ofSeconds(5));
    }

    /**
     * Returns a copy of these settings with the given time between two lookups of the contact points.
     *
     * @throws IllegalArgumentException if {@code interval} is not positive
     */
    public FormationSettings withDiscoveryInterval(Duration interval) {
        return new FormationSettings(source, initialNodes, stableFor, confirmWithin, attemptTimeout, interval);
    }

    private static FormationSettings withTimings(
            ContactSource source,
            int initialNodes,
            Duration stableFor,
            Duration confirmWithin,
            Duration timeoutAndInterval) {
        return new FormationSettings(
                source, initialNodes, stableFor, confirmWithin, timeoutAndInterval, timeoutAndInterval);
    }

    /**
     * Returns the default number of initial nodes: a majority of a fixed list of contact points, or 1 for the store,
     * whose record lets only one cluster form.
     *
     * @throws IllegalArgumentException if the source is DNS or a file, because the number of nodes it will return is
     *     unknown
     */
    @Internal
    public static int defaultInitialNodes(ContactSource source) {
        if (source instanceof ContactSource.Listed listed) {
            return listed.contacts().size() / 2 + 1;
        } else if (source instanceof ContactSource.Store) {
            return 1;
        }
        throw new IllegalArgumentException(
                "initialNodes must be given for contact points from DNS or a file: more than half of the nodes"
                        + " that start together, was 0");
    }

    /** Returns how long a vote stays binding, measured from the arrival of the vote request. */
    Duration voteDuration() {
        return confirmWithin.multipliedBy(2);
    }

    /**
     * Returns how long a node counts as young after it starts. This outlasts any unconfirmed cluster that an earlier
     * node at the same address may have voted for.
     */
    Duration youngPeriod() {
        return confirmWithin.multipliedBy(3).dividedBy(2);
    }

    private static void requirePositive(String name, Duration value) {
        if (value.isZero() || value.isNegative()) {
            throw new IllegalArgumentException(name + " must be positive, was " + value);
        }
    }
}
