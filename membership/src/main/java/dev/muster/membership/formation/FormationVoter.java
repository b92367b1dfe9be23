package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node that is asked for votes. It gives one at a time, and is bound by it until the candidate releases it or it
 * expires.
 */
final class FormationVoter {
    private final NodeId self;
    private final FormationSettings settings;
    private final Set<FormationRule> disabledRules;
    private @Nullable GrantedVote vote;

    FormationVoter(NodeId self, FormationSettings settings, Set<FormationRule> disabledRules) {
        this.self = self;
        this.settings = settings;
        this.disabledRules = disabledRules;
    }

    /** The answer to a candidate; null if the question is too late to be answered. */
    @Nullable
    FormationMessage onVoteRequest(
            long nowNanos,
            NodeId from,
            FormationMessage.VoteRequest request,
            FormationStage stage,
            FormationView view,
            FormationMessage.Maturity maturity) {
        GrantedVote currentVote = vote;
        boolean isRepeated =
                currentVote != null && currentVote.isFor(from, request.attemptId()) && stage != FormationStage.OUT;
        if (!isRepeated) {
            FormationMessage.Rejection rejection = findRejection(from, request, stage, view);
            if (rejection != null) {
                return rejection;
            }
            if (currentVote != null
                    && currentVote.candidate().equals(from)
                    && currentVote.ordinal() >= request.ordinal()) {
                return null; // of an attempt that is over
            }
            vote = new GrantedVote(from, request.attemptId(), request.ordinal(), nowNanos);
        }
        return new FormationMessage.Vote(request.attemptId(), maturity);
    }

    private FormationMessage.@Nullable Rejection findRejection(
            NodeId from, FormationMessage.VoteRequest request, FormationStage stage, FormationView view) {
        GrantedVote currentVote = vote;
        if (stage == FormationStage.OUT && !disabledRules.contains(FormationRule.ONCE_A_MEMBER)) {
            return new FormationMessage.Rejection(
                    request.attemptId(), FormationMessage.RejectionReason.FORMER_MEMBER, self);
        }
        if (stage == FormationStage.INVITED && currentVote != null) {
            return new FormationMessage.Rejection(
                    request.attemptId(), FormationMessage.RejectionReason.ALREADY_VOTED, currentVote.candidate());
        }
        boolean hasCluster =
                stage == FormationStage.FOUNDING || stage == FormationStage.JOINING || stage == FormationStage.MEMBER;
        if (hasCluster || view.clusterToJoin() != 0) {
            return new FormationMessage.Rejection(
                    request.attemptId(), FormationMessage.RejectionReason.CLUSTER_EXISTS, view.anyMemberOrElse(self));
        }
        if (request.initialNodes() != settings.initialNodes()) {
            return new FormationMessage.Rejection(
                    request.attemptId(), FormationMessage.RejectionReason.INITIAL_NODES_MISMATCH, self);
        }
        if (disabledRules.contains(FormationRule.ONE_VOTE)) {
            return null;
        }
        if (stage == FormationStage.ATTEMPTING) {
            return new FormationMessage.Rejection(
                    request.attemptId(), FormationMessage.RejectionReason.ALREADY_VOTED, self);
        }
        return currentVote == null || currentVote.candidate().equals(from)
                ? null
                : new FormationMessage.Rejection(
                        request.attemptId(), FormationMessage.RejectionReason.ALREADY_VOTED, currentVote.candidate());
    }

    /** The candidate needs the vote no more. Whoever is invited stays bound. */
    void onRelease(NodeId from, long attemptId, FormationStage stage) {
        if (stage != FormationStage.INVITED && hasVotedFor(from, attemptId)) {
            vote = null;
        }
    }

    /** Ends a vote that has expired, unless this node is invited. */
    void expireVoteIfDue(long nowNanos, FormationStage stage) {
        if (stage != FormationStage.INVITED
                && vote != null
                && nowNanos - vote.grantedAtNanos() - settings.voteDuration().toNanos() >= 0) {
            vote = null;
        }
    }

    /** Ends the vote, as this node forms a cluster itself or is out. */
    void clearVote() {
        vote = null;
    }

    /** Whether the vote is for this attempt and its invitation would still count. */
    boolean canAcceptInvite(long nowNanos, NodeId candidate, long attemptId) {
        return hasVotedFor(candidate, attemptId) && nowNanos - invitationDeadlineNanos() < 0;
    }

    /** Whether the vote is for this attempt. */
    boolean hasVotedFor(NodeId candidate, long attemptId) {
        return vote != null && vote.isFor(candidate, attemptId);
    }

    /** Until when a cluster that this node has voted for must be confirmed. */
    long invitationDeadlineNanos() {
        return currentVote().grantedAtNanos() + settings.confirmWithin().toNanos();
    }

    /** Whether there is a vote. */
    boolean hasVoted() {
        return vote != null;
    }

    /** The vote. */
    GrantedVote currentVote() {
        if (vote == null) {
            throw new AssertionError("there is no current vote on this node");
        }
        return vote;
    }

    /**
     * The vote that this node has given.
     *
     * @param candidate the candidate
     * @param attemptId its attempt
     * @param ordinal which of its attempts that is
     * @param grantedAtNanos when its question arrived first
     */
    record GrantedVote(NodeId candidate, long attemptId, int ordinal, long grantedAtNanos) {
        /** Whether this is about the attempt of that candidate. */
        boolean isFor(NodeId otherCandidate, long otherAttemptId) {
            return candidate.equals(otherCandidate) && attemptId == otherAttemptId;
        }
    }
}
