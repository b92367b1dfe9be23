package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * The cluster that a node is of or tries to be of.
 *
 * @param clusterId its id; 0 for none
 * @param joinNodes through whom it is joined; empty for the founder
 * @param isConfirmed whether it will not be dissolved
 */
record TargetCluster(long clusterId, List<NodeId> joinNodes, boolean isConfirmed) {
    static final TargetCluster NONE = new TargetCluster(0, List.of(), false);

    TargetCluster {
        joinNodes = List.copyOf(joinNodes);
    }

    /** The same cluster, confirmed. */
    TargetCluster asConfirmed() {
        return new TargetCluster(clusterId, joinNodes, true);
    }
}
