package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * The cluster that a node belongs to or is trying to join.
 *
 * @param clusterId the id of the cluster, or 0 if there is none
 * @param joinNodes the members through which the node joins; empty for the founder
 * @param isConfirmed whether the cluster has passed its probation
 */
record TargetCluster(long clusterId, List<NodeId> joinNodes, boolean isConfirmed) {
    static final TargetCluster NONE = new TargetCluster(0, List.of(), false);

    TargetCluster {
        joinNodes = List.copyOf(joinNodes);
    }

    TargetCluster asConfirmed() {
        return new TargetCluster(clusterId, joinNodes, true);
    }
}
