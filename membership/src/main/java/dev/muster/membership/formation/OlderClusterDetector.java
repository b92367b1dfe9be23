package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterIds;
import java.util.SortedSet;

/**
 * Detects whether a member can see a second cluster to which its own must yield, and tracks how long that cluster has
 * been continuously visible. A recorded cluster counts as older than any other, because it never yields.
 */
final class OlderClusterDetector {
    private long clusterId;
    private long visibleSinceNanos;

    /**
     * Checks the view for an older cluster with a member that may hold a lease. The nodes in {@code members} belong to
     * this node's cluster and are ignored, whichever cluster id they advertise.
     *
     * @param isRecorded whether this node's cluster is recorded
     * @param needsRecord whether this node uses a cluster record, directly or through other members
     */
    void update(
            long nowNanos,
            long ownClusterId,
            boolean isRecorded,
            boolean needsRecord,
            FormationView view,
            SortedSet<NodeId> members) {
        long oldest = view.oldestActiveCluster(members);
        long olderClusterId = oldest != 0 && ClusterIds.isOlder(oldest, ownClusterId) ? oldest : 0;
        if (isRecorded) {
            olderClusterId = 0;
        } else if (needsRecord) {
            olderClusterId = view.findRecordedPeer(id -> id != ownClusterId)
                    .filter(peer -> peer.lease() == AdvertisedState.LeaseStatus.VALID)
                    .map(AdvertisedState::clusterId)
                    .orElse(olderClusterId);
        }
        if (olderClusterId != clusterId) {
            clusterId = olderClusterId;
            visibleSinceNanos = nowNanos;
        }
    }

    boolean isOlderClusterVisible() {
        return clusterId != 0;
    }

    /** Returns the id of the older cluster, or 0 if none is visible. */
    long clusterId() {
        return clusterId;
    }

    /** Returns the time since which the older cluster has been continuously visible. */
    long visibleSinceNanos() {
        return visibleSinceNanos;
    }
}
