package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.formation.FormationMessage.Rejection;
import dev.muster.membership.formation.FormationMessage.RejectionReason;
import dev.muster.membership.rules.FormationRule;
import org.jspecify.annotations.Nullable;

/**
 * The voter role of the formation protocol. A node grants one vote at a time, and is bound by it until the candidate
 * releases it or it expires.
 */
final class FormationVoter {
    private final FormationContext context;
    private final FormationView view;
    private @Nullable GrantedVote vote;

    FormationVoter(FormationContext context, FormationView view) {
        this.context = context;
        this.view = view;
    }

    /**
     * Returns the reply to a vote request, which is a vote or a rejection, or null if the request belongs to an
     * outdated attempt. A repeated request gets the same vote without extending it.
     */
    @Nullable
    FormationMessage onVoteRequest(
            long nowNanos,
            NodeId from,
            FormationMessage.VoteRequest request,
            FormationStage stage,
            FormationMessage.Maturity maturity) {
        GrantedVote currentVote = vote;
        boolean isRepeated =
                currentVote != null && currentVote.isFor(from, request.attemptId()) && stage != FormationStage.OUT;
        if (!isRepeated) {
            Rejection rejection = findRejection(from, request, stage);
            if (rejection != null) {
                return rejection;
            }
            if (currentVote != null
                    && currentVote.candidate().equals(from)
                    && currentVote.ordinal() >= request.ordinal()) {
                return null; // a delayed request from an earlier attempt
            }
            vote = new GrantedVote(from, request.attemptId(), request.ordinal(), nowNanos);
        }
        return new FormationMessage.Vote(request.attemptId(), maturity);
    }

    private @Nullable Rejection findRejection(NodeId from, FormationMessage.VoteRequest request, FormationStage stage) {
        long attemptId = request.attemptId();
        GrantedVote currentVote = vote;
        if (stage == FormationStage.OUT && !context.disables(FormationRule.ONCE_A_MEMBER)) {
            return new Rejection(attemptId, RejectionReason.FORMER_MEMBER, context.self());
        }
        if (stage == FormationStage.INVITED && currentVote != null) {
            return new Rejection(attemptId, RejectionReason.ALREADY_VOTED, currentVote.candidate());
        }
        boolean hasCluster =
                stage == FormationStage.FOUNDING || stage == FormationStage.JOINING || stage == FormationStage.MEMBER;
        if (hasCluster || view.clusterToJoin() != 0) {
            return new Rejection(attemptId, RejectionReason.CLUSTER_EXISTS, view.anyMemberOrElse(context.self()));
        }
        if (request.initialNodes() != context.settings().initialNodes()) {
            return new Rejection(attemptId, RejectionReason.INITIAL_NODES_MISMATCH, context.self());
        }
        if (context.disables(FormationRule.ONE_VOTE)) {
            return null;
        }
        if (stage == FormationStage.ATTEMPTING) {
            return new Rejection(attemptId, RejectionReason.ALREADY_VOTED, context.self());
        }
        return currentVote == null || currentVote.candidate().equals(from)
                ? null
                : new Rejection(attemptId, RejectionReason.ALREADY_VOTED, currentVote.candidate());
    }

    /** Clears the vote that the candidate has released. A node that has already accepted an invitation stays bound. */
    void onRelease(NodeId from, long attemptId, FormationStage stage) {
        if (stage != FormationStage.INVITED && hasVotedFor(from, attemptId)) {
            vote = null;
        }
    }

    /** Clears the vote if it has expired, unless this node has accepted an invitation. */
    void expireVoteIfDue(long nowNanos, FormationStage stage) {
        if (stage != FormationStage.INVITED
                && vote != null
                && nowNanos
                                - vote.grantedAtNanos()
                                - context.settings().voteDuration().toNanos()
                        >= 0) {
            vote = null;
        }
    }

    /** Clears the vote because this node has formed a cluster itself or has left one. */
    void clearVote() {
        vote = null;
    }

    /** Returns whether this node voted for the given attempt and the invitation deadline has not passed. */
    boolean canAcceptInvite(long nowNanos, NodeId candidate, long attemptId) {
        return hasVotedFor(candidate, attemptId) && nowNanos - invitationDeadlineNanos() < 0;
    }

    boolean hasVotedFor(NodeId candidate, long attemptId) {
        return vote != null && vote.isFor(candidate, attemptId);
    }

    /** Returns the time by which the cluster that this node voted for must be confirmed. */
    long invitationDeadlineNanos() {
        return currentVote().grantedAtNanos()
                + context.settings().confirmWithin().toNanos();
    }

    boolean hasVoted() {
        return vote != null;
    }

    /** Returns the vote that currently binds this node, which must exist. */
    GrantedVote currentVote() {
        if (vote == null) {
            throw new AssertionError("there is no current vote on this node");
        }
        return vote;
    }

    /**
     * A vote that this node has granted.
     *
     * @param candidate the node that received the vote
     * @param attemptId the id of the candidate's attempt
     * @param ordinal the sequence number of that attempt at the candidate
     * @param grantedAtNanos the time at which the first request of that attempt arrived
     */
    record GrantedVote(NodeId candidate, long attemptId, int ordinal, long grantedAtNanos) {
        boolean isFor(NodeId otherCandidate, long otherAttemptId) {
            return candidate.equals(otherCandidate) && attemptId == otherAttemptId;
        }
    }
}
