package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/** The older cluster that a member sees beside its own, and since when without a break. */
final class OlderClusterDetector {
    private long clusterId;
    private long visibleSinceNanos;

    /** Looks again; {@code ownClusterId} is the cluster of this node, and {@code members} are of it, whatever they say. */
    void update(long nowNanos, long ownClusterId, FormationView view, SortedSet<NodeId> members) {
        long oldest = view.oldestActiveCluster(members);
        long olderClusterId = oldest != 0 && ClusterIds.isOlder(oldest, ownClusterId) ? oldest : 0;
        if (olderClusterId != clusterId) {
            clusterId = olderClusterId;
            visibleSinceNanos = nowNanos;
        }
    }

    /** Whether there is one now. */
    boolean isOlderClusterVisible() {
        return clusterId != 0;
    }

    /** Its id; 0 if there is none. */
    long clusterId() {
        return clusterId;
    }

    /** Since when it has been seen. */
    long visibleSinceNanos() {
        return visibleSinceNanos;
    }
}
