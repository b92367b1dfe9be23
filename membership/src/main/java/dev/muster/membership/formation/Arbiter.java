package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Rules out a second cluster, and so decides whether a new one may stand. The store's record does that if there is one
 * ({@link RecordArbiter}), and otherwise the votes do ({@link VoteArbiter}).
 */
sealed interface Arbiter permits RecordArbiter, VoteArbiter {
    /** Rules on an attempt that has a quorum of votes. If it is accepted, its cluster is formed. */
    Ruling ruleOnAttempt(long nowNanos, FormationAttempt attempt, List<FormationOutput> outputs);

    /** Rules on the founder of a cluster that is not confirmed yet. It is overdue after {@code confirmWithin}. */
    Ruling ruleOnFounder(boolean isOverdue, int memberCount, int quorumSize);

    /** Rules on an invited node whose cluster was not confirmed within {@code confirmWithin}. */
    Ruling ruleOnOverdueInvitee(NodeId founder);

    /** Rules on a node that an unconfirmed cluster has admitted after the node had given up its invitation. */
    Ruling ruleOnLateMember();

    /** Rules on a member of a confirmed cluster. */
    Ruling ruleOnMember(long nowNanos, long clusterId, SortedSet<NodeId> members);

    /** The arbiter's answer. The reason for a rejection is meant for operators. */
    record Ruling(boolean isAccepted, @Nullable String rejection) {
        static final Ruling PENDING = new Ruling(false, null);
        static final Ruling ACCEPTED = new Ruling(true, null);

        static Ruling rejected(String reason) {
            return new Ruling(false, reason);
        }
    }
}
