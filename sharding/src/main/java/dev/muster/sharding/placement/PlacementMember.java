package dev.muster.sharding.placement;

import java.util.Comparator;

/**
 * A member of the cluster as placement sees it.
 *
 * @param host its address, weight and zone
 * @param eligibility whether it may be given shards
 */
public record PlacementMember(PlacementHost host, Eligibility eligibility) implements Comparable<PlacementMember> {
    private static final Comparator<PlacementMember> ORDER =
            Comparator.comparing(PlacementMember::host).thenComparing(PlacementMember::eligibility);

    /** Whether a member may be given shards, and if not, why. */
    public enum Eligibility {
        /** Up, reachable, of the release that came last: may be given shards. */
        ELIGIBLE,
        /** On its way in or out. */
        JOINING_OR_LEAVING,
        /** Not reached by the failure detectors. */
        UNREACHABLE,
        /** As settled, but of another release than the member that came last, so it is about to be restarted: is given what the others have no room for. */
        OUTDATED
    }

    /** {@code host:port}. */
    public String address() {
        return host.address();
    }

    /** By host, then standing. */
    @Override
    public int compareTo(PlacementMember other) {
        return ORDER.compare(this, other);
    }
}
