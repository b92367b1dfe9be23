package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A node that asks for votes: it makes one attempt after the other until one succeeds, and then follows it up. */
final class FormationCandidate {
    private static final int MAX_BACKOFF_RANK = 8;

    /** How an attempt stands. */
    enum AttemptStatus {
        PENDING,
        HAS_QUORUM,
        FAILED
    }

    private final NodeStartTime startTime;
    private final FormationSettings settings;
    private final RandomGenerator random;
    private final RecordedClusterTracker recordedCluster;
    private final Set<FormationRule> disabledRules;
    private final long attemptTimeoutNanos;
    private final long resendIntervalNanos;

    private @Nullable FormationAttempt attempt;
    private boolean hasQuorum;
    private int attemptCount;
    private String lastFailure = "";
    private long backoffEndNanos;
    private long nextSendNanos;

    FormationCandidate(
            NodeStartTime startTime,
            FormationSettings settings,
            RandomGenerator random,
            RecordedClusterTracker recordedCluster,
            Set<FormationRule> disabledRules) {
        this.recordedCluster = recordedCluster;
        this.startTime = startTime;
        this.settings = settings;
        this.random = random;
        this.disabledRules = disabledRules;
        this.attemptTimeoutNanos = settings.attemptTimeout().toNanos();
        this.resendIntervalNanos = Math.max(1, attemptTimeoutNanos / 4);
        this.backoffEndNanos = startTime.startNanos();
        this.nextSendNanos = startTime.startNanos();
    }

    /** Whether the last failure is long enough ago. */
    boolean isBackoffOver(long nowNanos) {
        return nowNanos - backoffEndNanos >= 0;
    }

    /** Begins an attempt: asks every live contact point. The attempt starts before the first question is sent. */
    void startAttempt(long nowNanos, FormationView view) {
        SortedSet<NodeId> asked = new TreeSet<>(view.liveContacts());
        asked.remove(startTime.self());
        attemptCount++;
        long id = ClusterIds.generate(startTime.epochSecondsAt(nowNanos), random);
        attempt = new FormationAttempt(id, attemptCount, nowNanos, asked);
        nextSendNanos = nowNanos;
    }

    /** Counts the answers, ends the attempt if it is too late or cannot succeed, and asks silent nodes again. */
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
        boolean isQuorumImpossible = current.isQuorumImpossible(candidacyPolicy.quorumSize() - 1)
                && !disabledRules.contains(FormationRule.QUORUM);
        if (isTimedOut || isQuorumImpossible) {
            return failAttempt(nowNanos, current.describeFailure(), view, outputs);
        }
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendIntervalNanos;
            FormationMessage request =
                    new FormationMessage.VoteRequest(current.id(), current.ordinal(), settings.initialNodes());
            current.pendingNodes().forEach(node -> outputs.add(new FormationOutput.Send(node, request)));
        }
        return AttemptStatus.PENDING;
    }

    /**
     * There are enough votes. Where a store keeps a record, the record has to name the new cluster, too. A write
     * without an answer may still have been made, so what counts is that the record shows the id of this attempt,
     * which no other has, while the initial nodes still have time to join.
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
            recordedCluster.replaceRecord(nowNanos, current.id(), startTime.self(), outputs);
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
                view.contacts().headSet(startTime.self().contactPoint()).size());
        backoffEndNanos = nowNanos + attemptTimeoutNanos / 2 * (1 + rank) + random.nextLong(attemptTimeoutNanos);
        return AttemptStatus.FAILED;
    }

    /** Takes a vote, or hands it back if it is for an attempt that is over. */
    void onVote(long nowNanos, NodeId from, FormationMessage.Vote vote, List<FormationOutput> outputs) {
        FormationAttempt current = attempt;
        if (current == null || current.id() != vote.attemptId()) {
            outputs.add(new FormationOutput.Send(from, new FormationMessage.Release(vote.attemptId())));
        } else if (nowNanos - current.startNanos() - attemptTimeoutNanos < 0) {
            current.recordVote(from, vote.maturity());
        }
    }

    /** Takes a refusal. */
    void onRejection(NodeId from, FormationMessage.Rejection rejection) {
        if (attempt != null && attempt.id() == rejection.attemptId()) {
            attempt.recordRejection(from, rejection);
        }
    }

    /** Ends an attempt that has formed nothing, and says so to whoever may have voted. */
    void releaseVotes(List<FormationOutput> outputs) {
        FormationMessage release = new FormationMessage.Release(currentAttempt().id());
        currentAttempt().possibleVoters().forEach(node -> outputs.add(new FormationOutput.Send(node, release)));
        attempt = null;
        hasQuorum = false;
    }

    /** Says {@code message} to everyone who has voted, unless it was said a moment ago. */
    void sendToVotersIfDue(long nowNanos, FormationMessage message, List<FormationOutput> outputs) {
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendIntervalNanos;
            currentAttempt().voters().forEach(node -> outputs.add(new FormationOutput.Send(node, message)));
        }
    }

    /** The founder tells those it invited, for as long as one of them may not know it. */
    void resendConfirmation(long nowNanos, long clusterId, long confirmWithinNanos, List<FormationOutput> outputs) {
        if (attempt != null && nowNanos - attempt.startNanos() - 2 * confirmWithinNanos < 0) {
            sendToVotersIfDue(nowNanos, new FormationMessage.Confirm(clusterId), outputs);
        } else {
            discardAttempt();
        }
    }

    /** Says the next thing at once. */
    void resetResendTimer(long nowNanos) {
        nextSendNanos = nowNanos;
    }

    /** Forgets the attempt without a word. */
    void discardAttempt() {
        attempt = null;
    }

    /** Whether there is an attempt. */
    boolean hasAttempt() {
        return attempt != null;
    }

    /** The attempt. */
    FormationAttempt currentAttempt() {
        if (attempt == null) {
            throw new AssertionError("there is no formation attempt in progress");
        }
        return attempt;
    }

    /** Why the last attempt failed, for people; empty before the first. */
    String lastFailure() {
        return lastFailure;
    }

    /** The time between two questions to one node. */
    long resendIntervalNanos() {
        return resendIntervalNanos;
    }
}
