package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/** The older cluster that a member sees beside its own, and since when without a break. */
final class Elder {
    private long clusterId;
    private long sinceNanos;

    /** Looks again; {@code own} is the cluster of this node, and {@code members} are of it, whatever they say. */
    void look(long nowNanos, long own, View view, SortedSet<NodeId> members) {
        long oldest = view.oldestActing(members);
        long seen = oldest != 0 && ClusterIds.isOlder(oldest, own) ? oldest : 0;
        if (seen != clusterId) {
            clusterId = seen;
            sinceNanos = nowNanos;
        }
    }

    /** Whether there is one now. */
    boolean isSeen() {
        return clusterId != 0;
    }

    /** Its id; 0 if there is none. */
    long clusterId() {
        return clusterId;
    }

    /** Since when it has been seen. */
    long sinceNanos() {
        return sinceNanos;
    }
}
