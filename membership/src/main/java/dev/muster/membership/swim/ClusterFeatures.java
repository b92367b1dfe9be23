package dev.muster.membership.swim;

import java.util.Collection;
import java.util.List;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;

/**
 * Determines which features all members support, so that a release can roll out a new message or a required extension.
 * Each node advertises the names of its features as internal roles.
 *
 * <p>A feature can become unsupported again, because a node without it may join at any time, as in a rollback. The answer
 * is also as stale as this node's view of the members. A frame must therefore be safe to drop, and stored data that
 * requires a feature ends the possibility of a rollback. Thread safe.
 */
public final class ClusterFeatures {
    /** The features of this release. What every release since the last full stop supports needs no name. */
    public static final List<String> OF_THIS_RELEASE = List.of();

    private static final String ROLE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "feature:";

    private final Cluster cluster;

    private ClusterFeatures(Cluster cluster) {
        this.cluster = cluster;
    }

    public static ClusterFeatures of(ClassicActorSystemProvider system) {
        return new ClusterFeatures(Cluster.get(system));
    }

    /** Returns the cluster roles that advertise these features. */
    public static List<String> toRoles(Collection<String> features) {
        return features.stream().map(feature -> ROLE_PREFIX + feature).toList();
    }

    /**
     * Returns whether this node is a member, and every member supports the feature, including those that are joining,
     * leaving or unreachable. It takes no lock, and one set lookup for each member.
     */
    public boolean isSupportedByAll(String feature) {
        String role = ROLE_PREFIX + feature;
        CurrentClusterState state = cluster.state();
        boolean isMember = false;
        for (Member member : state.getMembers()) {
            if (!member.hasRole(role)) {
                return false;
            }
            isMember |= member.uniqueAddress().equals(cluster.selfUniqueAddress());
        }
        // Pekko reports the members to a joiner one at a time, and the leader after the last of them.
        return isMember && state.getLeader() != null && !cluster.isTerminated();
    }
}
