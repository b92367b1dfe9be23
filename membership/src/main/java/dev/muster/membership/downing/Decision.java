package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * A decision to down one or more members. It includes the complete view on which it was based, so that it can be
 * evaluated again later. {@code Membership.decisions()} returns a node's recent decisions, and
 * {@code Membership.onDecision} subscribes to new ones.
 *
 * @param self the node that made the decision
 * @param ground the reason for the decision
 * @param victims the members to down, sorted by node, except that the deciding node comes last if it is included
 * @param strategy the strategy that was in effect
 * @param judgement the result of applying {@code strategy} to {@code picture}
 * @param picture the deciding node's view of the cluster at the time
 */
public record Decision(
        NodeId self, Ground ground, List<NodeId> victims, Strategy strategy, Judgement judgement, Picture picture) {
    /** The reason why members are downed. */
    public enum Ground {
        /**
         * The member's process has exited, or its connections were closed or refused and a quorum confirmed that its
         * lease has expired.
         */
        CRASH,
        /** The member is unreachable or too slow to hold a lease, and a quorum confirmed that its lease has expired. */
        SPLIT,
        /**
         * The deciding node downs itself because it is on the losing side of a partition or was removed from the
         * cluster record in the store.
         */
        LOST,
        /**
         * The deciding node downs itself because so many members have removed it, or may have, that it can never obtain
         * a lease again.
         */
        REMOVED,
        /**
         * The deciding node downs itself because it has had no lease for too long, even though it does not appear to be
         * on a losing side. The limit is at least ten lease periods or {@code give-up-after}, whichever is longer.
         */
        NO_LEASE
    }

    /** Creates a decision with an unmodifiable copy of {@code victims}. */
    public Decision {
        victims = List.copyOf(victims);
    }

    /** Returns whether the deciding node downs itself, that is, whether {@link #victims} contains {@link #self}. */
    public boolean isOwnEnd() {
        return victims.contains(self);
    }
}
