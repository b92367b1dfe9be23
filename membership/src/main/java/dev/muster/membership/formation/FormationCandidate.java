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

    /** The status of the current attempt. */
    enum AttemptStatus {
        PENDING,
        HAS_QUORUM,
        FAILED
    }

    private final RandomGenerator random;
    private final RecordedClusterTracker recordedCluster;
    private final FormationContext context;
    private final long attemptTimeoutNanos;
    private final long resendIntervalNanos;

    private @Nullable FormationAttempt attempt;
    private boolean hasQuorum;
    private int attemptCount;
    private String lastFailure = "";
    private long backoffEndNanos;
    private long nextSendNanos;

    FormationCandidate(FormationContext context, RandomGenerator random, RecordedClusterTracker recordedCluster) {
        this.context = context;
        this.random = random;
        this.recordedCluster = recordedCluster;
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
    void startAttempt(long nowNanos, FormationView view) {
        SortedSet<NodeId> asked = new TreeSet<>(view.liveContacts());
        asked.remove(context.self());
        attemptCount++;
        long id = ClusterIds.generate(context.epochSecondsAt(nowNanos), random);
        attempt = new FormationAttempt(id, attemptCount, nowNanos, asked);
        nextSendNanos = nowNanos;
    }

    /**
     * Evaluates the replies so far and returns the status of the attempt. The attempt fails if it has timed out or can
     * no longer reach a quorum. While it is pending, the vote request is periodically sent to nodes that have not
     * replied.
     */
    AttemptStatus advanceAttempt(
            long nowNanos,
            FormationView view,
            CandidacyPolicy candidacyPolicy,
            FormationMessage.Maturity maturity,
            List<FormationOutput> outputs) {
        FormationAttempt current = currentAttempt();
        boolean isTimedOut = nowNanos - current.startNanos() - attemptTimeoutNanos >= 0;
        if (hasQuorum || (!isTimedOut && candidacyPolicy.hasQuorum(current, view, maturity))) {
            hasQuorum = true;
            return claimClusterRecord(nowNanos, current, view, outputs);
        }
        boolean isQuorumImpossible =
                current.isQuorumImpossible(candidacyPolicy.quorumSize() - 1) && !context.disables(FormationRule.QUORUM);
        if (isTimedOut || isQuorumImpossible) {
            return failAttempt(nowNanos, current.describeFailure(), view, outputs);
        }
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendIntervalNanos;
            FormationMessage request = new FormationMessage.VoteRequest(
                    current.id(), current.ordinal(), context.settings().initialNodes());
            current.pendingNodes().forEach(node -> outputs.add(new FormationOutput.Send(node, request)));
        }
        return AttemptStatus.PENDING;
    }

    /**
     * Completes an attempt that has reached a quorum. If a store keeps a cluster record, the new cluster must first be
     * written to that record.
     *
     * <p>A write that got no reply may still have been applied. The attempt therefore succeeds when the record contains
     * its unique id, however the write ended, provided that the initial nodes still have time to join.
     */
    private AttemptStatus claimClusterRecord(
            long nowNanos, FormationAttempt current, FormationView view, List<FormationOutput> outputs) {
        if (recordedCluster.isRecordKept() && !recordedCluster.isRecordedCluster(current.id())) {
            if (nowNanos - current.startNanos() - 2 * attemptTimeoutNanos >= 0) {
                return failAttempt(
                        nowNanos,
                        "timed out writing the new cluster to the cluster record in the store",
                        view,
                        outputs);
            }
            if (recordedCluster.isHeldByOtherCluster(nowNanos)) {
                return failAttempt(
                        nowNanos, "the cluster record in the store now belongs to another cluster", view, outputs);
            }
            recordedCluster.replaceRecord(nowNanos, current.id(), context.self(), outputs);
            recordedCluster.readRecordIfDue(nowNanos, outputs);
            return AttemptStatus.PENDING;
        }
        hasQuorum = false;
        nextSendNanos = nowNanos;
        return AttemptStatus.HAS_QUORUM;
    }

    private AttemptStatus failAttempt(long nowNanos, String reason, FormationView view, List<FormationOutput> outputs) {
        lastFailure = reason;
        releaseVotes(outputs);
        int rank = Math.min(
                MAX_BACKOFF_RANK,
                view.contacts().headSet(context.self().contactPoint()).size());
        backoffEndNanos = nowNanos + attemptTimeoutNanos / 2 * (1 + rank) + random.nextLong(attemptTimeoutNanos);
        return AttemptStatus.FAILED;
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
    void resendConfirmation(long nowNanos, long clusterId, long confirmWithinNanos, List<FormationOutput> outputs) {
        if (attempt != null && nowNanos - attempt.startNanos() - 2 * confirmWithinNanos < 0) {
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
