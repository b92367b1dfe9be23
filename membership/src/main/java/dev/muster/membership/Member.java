package dev.muster.membership;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An immutable snapshot of a cluster member, as seen by this node.
 *
 * @param node the identity of the member
 * @param status the member's lifecycle status
 * @param roles the roles that the member was started with, sorted; may be empty
 * @param isReachable whether the cluster's failure detectors currently reach the member; an unreachable member can
 *     become reachable again
 */
public record Member(NodeId node, Status status, SortedSet<String> roles, boolean isReachable) {
    /** The lifecycle status of a member. It only advances in the order of these constants, and may skip some. */
    public enum Status {
        /** The cluster has accepted the node, but it is not yet a full member. */
        JOINING,
        /** The node is a full member and may host entities. */
        UP,
        /** The node is leaving gracefully and handing off what it hosts. */
        LEAVING,
        /** The node has been downed, that is, expelled from the cluster. This is irreversible. */
        DOWN
    }

    /** Creates a member with an unmodifiable copy of the roles. */
    public Member {
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
    }
}
