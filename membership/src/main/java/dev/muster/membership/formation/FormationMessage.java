package dev.muster.membership.formation;

import dev.muster.membership.NodeId;

/**
 * What nodes say to each other to form a cluster. All carry the attempt they are about: a random number that becomes the
 * id of the cluster if the attempt succeeds.
 */
public sealed interface FormationMessage {
    /** The attempt, never 0. */
    long attemptId();

    /**
     * A candidate asks for a vote.
     *
     * @param ordinal which attempt of this candidate it is, 1 and up: a late question of an earlier attempt is known by it
     * @param initialNodes how many votes the candidate requires; nodes that require another number do not vote
     */
    record VoteRequest(long attemptId, int ordinal, int initialNodes) implements FormationMessage {
        /** Checks every value. */
        public VoteRequest {
            requireValidAttemptId(attemptId);
            if (ordinal < 1) {
                throw new IllegalArgumentException("ordinal must be at least 1, was " + ordinal);
            }
            FormationSettings.requireValidInitialNodes(initialNodes);
        }
    }

    /**
     * The sender votes for the candidate.
     *
     * @param maturity whether this vote counts by itself
     */
    record Vote(long attemptId, Maturity maturity) implements FormationMessage {
        /** Checks the attempt. */
        public Vote {
            requireValidAttemptId(attemptId);
        }
    }

    /** Whether an earlier run of a node could still be bound by a vote. */
    enum Maturity {
        /** It could: the vote counts only where every contact point votes. */
        YOUNG,
        /** It could not. */
        MATURE
    }

    /**
     * The sender does not vote.
     *
     * @param reason why
     * @param relatedNode for whom it has voted, or which member of a cluster it knows; the sender itself where neither applies
     */
    record Rejection(long attemptId, RejectionReason reason, NodeId relatedNode) implements FormationMessage {
        /** Checks the attempt. */
        public Rejection {
            requireValidAttemptId(attemptId);
        }
    }

    /** Why a node does not vote. */
    enum RejectionReason {
        /** It has voted for another candidate. */
        ALREADY_VOTED,
        /** It is a member of a cluster, or knows one. */
        CLUSTER_EXISTS,
        /** It was a member of a cluster. */
        FORMER_MEMBER,
        /** It requires another number of initial nodes. */
        INITIAL_NODES_MISMATCH
    }

    /** The candidate needs the vote no more; it has formed no cluster in this attempt and will not. */
    record Release(long attemptId) implements FormationMessage {
        /** Checks the attempt. */
        public Release {
            requireValidAttemptId(attemptId);
        }
    }

    /** The candidate has formed the cluster {@code attemptId} with the help of this vote: join it now. */
    record Invite(long attemptId) implements FormationMessage {
        /** Checks the attempt. */
        public Invite {
            requireValidAttemptId(attemptId);
        }
    }

    /** The cluster {@code attemptId} has its initial nodes and will not be dissolved. */
    record Confirm(long attemptId) implements FormationMessage {
        /** Checks the attempt. */
        public Confirm {
            requireValidAttemptId(attemptId);
        }
    }

    private static void requireValidAttemptId(long attemptId) {
        if (attemptId == 0) {
            throw new IllegalArgumentException("attempt must not be 0");
        }
    }
}
