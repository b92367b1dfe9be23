package dev.muster.sharding.cluster.placement;

import java.util.Comparator;

/**
 * A cluster member with the attributes that matter for shard placement.
 *
 * @param host its address, weight and zone
 * @param eligibility whether shards may be allocated to it
 */
public record PlacementMember(PlacementHost host, Eligibility eligibility) implements Comparable<PlacementMember> {
    private static final Comparator<PlacementMember> ORDER =
            Comparator.comparing(PlacementMember::host).thenComparing(PlacementMember::eligibility);

    /** Whether shards may be allocated to a member, and if not, why. */
    public enum Eligibility {
        /** The member is up, reachable and on the latest release. */
        ELIGIBLE,
        JOINING_OR_LEAVING,
        /** The failure detectors cannot reach the member. */
        UNREACHABLE,
        /**
         * The member is up and reachable, but runs a different release than the youngest member, so it is about to be
         * restarted. It receives only the shards that the other members have no room for.
         */
        OUTDATED
    }

    /** Returns {@code host:port}. */
    public String address() {
        return host.address();
    }

    @Override
    public int compareTo(PlacementMember other) {
        return ORDER.compare(this, other);
    }
}
