package dev.muster.sharding.cluster.placement;

import java.util.Comparator;

/**
 * A node that can host shards. It is identified by its address without the uid, so that a restarted node gets its
 * shards back.
 *
 * @param address {@code host:port}
 * @param weight the relative capacity, from 1 to 100; a node of weight 2 hosts about twice as many shards as a node of
 *     weight 1
 * @param zone the failure zone, such as a rack or a data center: up to 64 letters, digits, dots, dashes or underscores,
 *     or empty for none. All hosts without a zone form one zone
 */
public record PlacementHost(String address, int weight, String zone) implements Comparable<PlacementHost> {
    private static final Comparator<PlacementHost> ORDER = Comparator.comparing(PlacementHost::address)
            .thenComparingInt(PlacementHost::weight)
            .thenComparing(PlacementHost::zone);
    private static final int MAX_WEIGHT = 100;

    public PlacementHost {
        if (address.isBlank()) {
            throw new IllegalArgumentException("address must not be blank");
        }
        if (weight < 1 || weight > MAX_WEIGHT) {
            throw new IllegalArgumentException("weight must be between 1 and " + MAX_WEIGHT + ", was " + weight);
        }
        if (!zone.matches("[A-Za-z0-9._-]{0,64}")) {
            throw new IllegalArgumentException(
                    "zone must be at most 64 letters, digits, dots, dashes or underscores, was '" + zone + "'");
        }
    }

    /** Creates a host with weight 1 and no zone. */
    public static PlacementHost at(String address) {
        return new PlacementHost(address, 1, "");
    }

    @Override
    public int compareTo(PlacementHost other) {
        return ORDER.compare(this, other);
    }
}
