package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterIds;
import dev.muster.membership.rules.FormationRule;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The candidate role of the formation protocol. It requests votes in successive attempts, with a backoff between them,
 * until one attempt succeeds. It then keeps that attempt in order to send invitations and confirmations to the voters.
 */
final class FormationCandidate {
    private static final int MAX_BACKOFF_RANK = 8;

    private final FormationView view;
    private final CandidacyPolicy candidacyPolicy;
    private final RandomGenerator random;

    private final FormationContext context;
    private final long attemptTimeoutNanos;
    private final long resendIntervalNanos;

    private @Nullable FormationAttempt attempt;
    private boolean hasQuorum;
    private int attemptCount;
    private String lastFailure = "";
    private long backoffEndNanos;
    private long nextSendNanos;

    FormationCandidate(
            FormationContext context, FormationView view, CandidacyPolicy candidacyPolicy, RandomGenerator random) {
        this.context = context;
        this.view = view;
        this.candidacyPolicy = candidacyPolicy;
        this.random = random;

        this.attemptTimeoutNanos = context.settings().attemptTimeout().toNanos();
        this.resendIntervalNanos = Math.max(1, attemptTimeoutNanos / 4);
        this.backoffEndNanos = context.startNanos();
        this.nextSendNanos = context.startNanos();
    }

    /** Returns whether the backoff after the last failed attempt has elapsed. */
    boolean isBackoffOver(long nowNanos) {
        return nowNanos - backoffEndNanos >= 0;
    }

    /**
     * Starts an attempt that will request a vote from every other live contact point. The start time is taken before
     * the first request is sent, so the candidate's deadlines begin before those of its voters.
     */
    void startAttempt(long nowNanos) {
        SortedSet<NodeId> asked = new TreeSet<>(view.liveContacts());
        asked.remove(context.self());
        attemptCount++;
        long id = ClusterIds.generate(context.epochSecondsAt(nowNanos), random);
        attempt = new FormationAttempt(id, attemptCount, nowNanos, asked);
        nextSendNanos = nowNanos;
    }

    /**
     * Evaluates the replies so far, and passes an attempt with a quorum on to the arbiter. The attempt fails if it has
     * timed out or can no longer reach a quorum. Until then, the request is repeated to nodes that have not replied.
     */
    Arbiter.Ruling advanceAttempt(
            long nowNanos, Arbiter arbiter, FormationMessage.Maturity maturity, List<FormationOutput> outputs) {
        FormationAttempt current = currentAttempt();
        boolean isTimedOut = nowNanos - current.startNanos() - attemptTimeoutNanos >= 0;
        hasQuorum = hasQuorum || (!isTimedOut && candidacyPolicy.hasQuorum(current, maturity));
        boolean isQuorumImpossible =
                current.isQuorumImpossible(candidacyPolicy.quorumSize() - 1) && !context.disables(FormationRule.QUORUM);
        Arbiter.Ruling ruling = Arbiter.Ruling.PENDING;
        if (hasQuorum) {
            ruling = arbiter.ruleOnAttempt(nowNanos, current, outputs);
        } else if (isTimedOut || isQuorumImpossible) {
            ruling = Arbiter.Ruling.rejected(current.describeFailure());
        } else if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendIntervalNanos;
            FormationMessage request = new FormationMessage.VoteRequest(
                    current.id(), current.ordinal(), context.settings().initialNodes());
            current.pendingNodes().forEach(node -> outputs.add(new FormationOutput.Send(node, request)));
        }
        if (ruling.isAccepted()) {
            hasQuorum = false;
            resetResendTimer(nowNanos);
        } else if (ruling.rejection() != null) {
            failAttempt(nowNanos, ruling.rejection(), outputs);
        }
        return ruling;
    }

    private void failAttempt(long nowNanos, String reason, List<FormationOutput> outputs) {
        lastFailure = reason;
        releaseVotes(outputs);
        int rank = Math.min(
                MAX_BACKOFF_RANK,
                view.contacts().headSet(context.self().contactPoint()).size());
        backoffEndNanos = nowNanos + attemptTimeoutNanos / 2 * (1 + rank) + random.nextLong(attemptTimeoutNanos);
    }

    /**
     * Records a vote if the attempt has not timed out. A vote for any attempt other than the current one is released
     * immediately.
     */
    void onVote(long nowNanos, NodeId from, FormationMessage.Vote vote, List<FormationOutput> outputs) {
        FormationAttempt current = attempt;
        if (current == null || current.id() != vote.attemptId()) {
            outputs.add(new FormationOutput.Send(from, new FormationMessage.Release(vote.attemptId())));
        } else if (nowNanos - current.startNanos() - attemptTimeoutNanos < 0) {
            current.recordVote(from, vote.maturity());
        }
    }

    void onRejection(NodeId from, FormationMessage.Rejection rejection) {
        if (attempt != null && attempt.id() == rejection.attemptId()) {
            attempt.recordRejection(from, rejection);
        }
    }

    /** Ends an attempt that formed no cluster, and sends a release to every node that may have voted for it. */
    void releaseVotes(List<FormationOutput> outputs) {
        FormationMessage release = new FormationMessage.Release(currentAttempt().id());
        currentAttempt().possibleVoters().forEach(node -> outputs.add(new FormationOutput.Send(node, release)));
        attempt = null;
        hasQuorum = false;
    }

    /** Sends {@code message} to all voters of the current attempt, at most once per resend interval. */
    void sendToVotersIfDue(long nowNanos, FormationMessage message, List<FormationOutput> outputs) {
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendIntervalNanos;
            currentAttempt().voters().forEach(node -> outputs.add(new FormationOutput.Send(node, message)));
        }
    }

    /**
     * Periodically sends the founder's confirmation to the invited nodes for as long as one of them may still need it,
     * which is the lifetime of a vote. Then it discards the attempt.
     */
    void resendConfirmation(long nowNanos, long clusterId, List<FormationOutput> outputs) {
        if (attempt != null
                && nowNanos - attempt.startNanos()
                        < 2 * context.settings().confirmWithin().toNanos()) {
            sendToVotersIfDue(nowNanos, new FormationMessage.Confirm(clusterId), outputs);
        } else {
            discardAttempt();
        }
    }

    /** Makes the next message to the voters due immediately. */
    void resetResendTimer(long nowNanos) {
        nextSendNanos = nowNanos;
    }

    /** Discards the attempt without releasing its votes. */
    void discardAttempt() {
        attempt = null;
    }

    boolean hasAttempt() {
        return attempt != null;
    }

    FormationAttempt currentAttempt() {
        if (attempt == null) {
            throw new AssertionError("there is no formation attempt in progress");
        }
        return attempt;
    }

    /** Returns the human-readable reason why the last attempt failed, or an empty string if none has failed. */
    String lastFailure() {
        return lastFailure;
    }

    /** Returns the time between two transmissions of a message to the same node. */
    long resendIntervalNanos() {
        return resendIntervalNanos;
    }
}
