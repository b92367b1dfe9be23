package dev.muster.membership.formation;

import dev.muster.membership.NodeId;

/**
 * The messages that nodes exchange to form a cluster. Each one carries the id of the attempt it belongs to, a partly
 * random number that becomes the cluster id if the attempt succeeds. {@link FormationCodec} validates them.
 */
public sealed interface FormationMessage {
    /** Returns the id of the attempt, which is never 0. */
    long attemptId();

    /**
     * A candidate's request for a vote.
     *
     * @param ordinal the sequence number of this attempt at the candidate, starting at 1; voters use it to recognize a
     *     delayed request from an earlier attempt
     * @param initialNodes the candidate's {@code initialNodes} setting; nodes with a different value reject the request
     */
    record VoteRequest(long attemptId, int ordinal, int initialNodes) implements FormationMessage {}

    /**
     * A vote for the candidate.
     *
     * @param maturity the maturity of the voter, which determines whether the vote counts toward a quorum
     */
    record Vote(long attemptId, Maturity maturity) implements FormationMessage {}

    /**
     * Whether a node has been running long enough that any vote cast at its address before a restart no longer matters.
     */
    enum Maturity {
        /**
         * The node started recently and may have voted before a restart. Its vote counts only if every contact point of
         * a fixed list votes.
         */
        YOUNG,
        /** No vote from before a restart can still matter, so the node's vote always counts. */
        MATURE
    }

    /**
     * The rejection of a vote request.
     *
     * @param reason why the sender does not vote
     * @param relatedNode the candidate that the sender has voted for, or a cluster member that it sees; the sender
     *     itself if neither applies
     */
    record Rejection(long attemptId, RejectionReason reason, NodeId relatedNode) implements FormationMessage {}

    /** The reason why a node rejects a vote request. */
    enum RejectionReason {
        /** The node has voted for another candidate or is a candidate itself. */
        ALREADY_VOTED,
        /** The node belongs to a cluster or sees a member of one. */
        CLUSTER_EXISTS,
        /** The node has left a cluster and cannot vote until it is restarted. */
        FORMER_MEMBER,
        /** The node has a different {@code initialNodes} setting. */
        INITIAL_NODES_MISMATCH
    }

    /** Releases a voter from its vote. The candidate has not formed a cluster in this attempt and never will. */
    record Release(long attemptId) implements FormationMessage {}

    /**
     * Invites a voter to join the still unconfirmed cluster that the candidate has formed. The cluster id is the
     * attempt id.
     */
    record Invite(long attemptId) implements FormationMessage {}

    /**
     * Notifies a voter that the new cluster has reached the required number of members and has passed its probation.
     */
    record Confirm(long attemptId) implements FormationMessage {}

    /**
     * Asks a member whether an earlier node at the sender's address is still a member. The id is the cluster's.
     *
     * @param sentNanos the time on the sender's clock
     */
    record AddressQuery(long attemptId, long sentNanos) implements FormationMessage {}

    /**
     * The reply to an {@link AddressQuery}.
     *
     * @param holder the member that has the address, or the asking node itself if it may join
     * @param memberCount the number of live members, as the sender sees them and including the sender
     * @param queryNanos the time in the query
     */
    record AddressReply(long attemptId, NodeId holder, int memberCount, long queryNanos) implements FormationMessage {}

    /** Reports that the sender has proof of the exit of {@code node}, a member of the cluster with this id. */
    record ExitProof(long attemptId, NodeId node) implements FormationMessage {}
}
