package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.Arbiter.Ruling;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.FormationRule;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * The state machine that decides which cluster a node joins, or whether it forms a new one. It is pure and not thread
 * safe: {@link FormationActor} owns it, supplies the time and the inputs, and executes the returned outputs.
 *
 * <p>A node that sees a member of a confirmed cluster joins that cluster. Otherwise, once enough contact points are
 * live, the one with the lowest address becomes a candidate and requests votes from the others. With a quorum, and
 * the consent of the {@link Arbiter}, it forms a cluster as its founder and invites its voters. The arbiter then rules
 * whether that cluster is confirmed or dissolved. It is the store's record if there is one, and otherwise the votes.
 *
 * <pre>{@code
 *            enough contact points, lowest           quorum, accepted          accepted
 *   SEEKING -------------------------------> ATTEMPTING -----------------> FOUNDING -----------------> MEMBER
 *    |  ^ <---- no quorum: release, back off -----'                            '---- rejected -------> OUT
 *    |  |
 *    |  '---- invitation expired, not joined ---- INVITED --- confirmed, joined ---------------------> MEMBER
 *    |--- voted, and invited by the founder ----^  '------- joined, but overdue and rejected ------> OUT
 *    '--- a member of a confirmed cluster is seen --> JOINING --- joined ----------------------------> MEMBER
 * }</pre>
 *
 * <p>docs/internals/formation.md explains why two clusters cannot form.
 */
@Pure
public final class FormationProtocol {
    /** Each member that is asked compares the whole configuration, which is costly, and only the first reply counts. */
    private static final int MAX_ASKED_TO_JOIN = 2;

    private static final long IDLE_TICK_NANOS = 3_600_000_000_000L;

    private final FormationContext context;
    private final CandidacyPolicy candidacyPolicy;
    private final FormationView view;
    private final FormationCandidate candidate;
    private final FormationVoter voter;
    private final FormationStateReporter stateReporter;
    private final Strangers strangers = new Strangers();
    private final RecordedClusterTracker recordedCluster;
    private final AdmissionCheck admissionCheck;
    private final RecordArbiter recordArbiter;
    private final VoteArbiter voteArbiter;

    private FormationStage stage = FormationStage.SEEKING;
    private SortedSet<NodeId> members = Collections.emptySortedSet();
    private TargetCluster target = TargetCluster.NONE;
    private long nextTickNanos;

    private boolean isLeaving;

    /** Creates the state machine of a node that has just started. Attempt ids and backoff are random. */
    public FormationProtocol(FormationContext context, RandomGenerator random) {
        this.context = context;
        this.view = new FormationView(context.self(), context.startNanos());
        this.recordedCluster = new RecordedClusterTracker(context);
        this.recordArbiter = new RecordArbiter(context, view, recordedCluster);
        this.voteArbiter = new VoteArbiter(context, view, recordArbiter, recordedCluster.isRecordNeeded());
        this.candidacyPolicy = new CandidacyPolicy(context, view, recordedCluster);
        this.candidate = new FormationCandidate(context, view, candidacyPolicy, random);
        this.voter = new FormationVoter(context, view);
        this.admissionCheck = new AdmissionCheck(context, view);
        this.stateReporter = new FormationStateReporter(candidacyPolicy, view, candidate, voter, admissionCheck);
        this.nextTickNanos = context.startNanos();
    }

    /**
     * Handles timeouts and retransmissions. Call it at or after {@link #nextTickNanos}; an earlier call is harmless.
     */
    public List<FormationOutput> tick(long nowNanos) {
        return advance(nowNanos, new ArrayList<>());
    }

    /** Returns the time at which {@link #tick} is next due. Every input may change it. */
    public long nextTickNanos() {
        return nextTickNanos;
    }

    /** Handles the result of a contact point lookup, which may be stale, incomplete or wrong. */
    public List<FormationOutput> onContactsDiscovered(long nowNanos, SortedSet<ContactPoint> contacts) {
        view.updateContacts(nowNanos, contacts);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Replaces the set of peers that the failure detector considers live, each with its latest advertised state. */
    public List<FormationOutput> onPeersChanged(long nowNanos, SortedMap<NodeId, AdvertisedState> peers) {
        strangers.updatePeers(peers);
        updateView(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Handles nodes through which this node was about to join, but which turned out to have another store. */
    public List<FormationOutput> onStrangersFound(long nowNanos, Collection<NodeId> nodes) {
        if (ignoresStrangers()) {
            strangers.report(nodes);
        }
        updateView(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Handles a frame from a node with this cluster's name whose release needs a full stop before this one starts. */
    public List<FormationOutput> onEarlierReleaseHeard(long nowNanos, NodeId node) {
        view.onEarlierReleaseHeard(nowNanos, node);
        return advance(nowNanos, new ArrayList<>());
    }

    private void updateView(long nowNanos) {
        view.updatePeers(nowNanos, strangers.ownPeers(advertisedState(), members, recordedCluster::mayBeRecorded));
    }

    private boolean ignoresStrangers() {
        return !context.disables(FormationRule.IGNORE_STRANGERS);
    }

    /** Replaces the member list of this node's cluster. The list must be empty until this node is a member itself. */
    public List<FormationOutput> onMembersChanged(long nowNanos, Collection<NodeId> currentMembers) {
        members = new TreeSet<>(currentMembers);
        updateView(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Records whether this node currently holds a valid node lease. The status is advertised only while the node is a
     * member.
     */
    public List<FormationOutput> onLeaseStatus(long nowNanos, boolean hasLease) {
        stateReporter.setHasLease(nowNanos, hasLease);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Handles the cluster record that the store returned for a read or a write, and shares any proofs of exit. */
    public List<FormationOutput> onRecordReceived(long nowNanos, ClusterRecord record, VoterEvidence evidence) {
        recordedCluster.onRecordReceived(nowNanos, record, evidence);
        updateView(nowNanos);
        List<FormationOutput> outputs = new ArrayList<>();
        sendExitProofs(view.peers(), outputs);
        return advance(nowNanos, outputs);
    }

    private void sendExitProofs(Collection<NodeId> recipients, List<FormationOutput> outputs) {
        for (FormationMessage proof : recordedCluster.exitProofs()) {
            recipients.forEach(peer -> outputs.add(new FormationOutput.Send(peer, proof)));
        }
    }

    /** Notes that this node's cluster has a record, which a member without a store learns only from its peers. */
    public void onClusterRecorded() {
        recordArbiter.onClusterRecorded();
    }

    /** Notes that a {@link FormationOutput.CheckCluster} has passed. That takes effect with the next input. */
    public void onClusterJoinable(long clusterId) {
        voteArbiter.onClusterJoinable(clusterId);
    }

    /** Handles the proof that a {@link FormationOutput.CheckPredecessor} has found. */
    public List<FormationOutput> onPredecessorExited(long nowNanos, NodeId node) {
        admissionCheck.onPredecessorExited(nowNanos, node);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Returns whether this node is waiting out a challenge of a recorded cluster that has never answered one. */
    boolean isAwaitingFirstAnswer() {
        return recordedCluster.isAwaitingFirstAnswer();
    }

    /** Handles a failed read or write of the cluster record. The reason is included in the status text. */
    public List<FormationOutput> onRecordFailure(long nowNanos, String reason) {
        recordedCluster.onRequestFailed(reason);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Records that this node has started to leave its cluster gracefully. A call to {@link #onRemoved} follows. */
    public void onLeaving() {
        isLeaving = true;
    }

    /** Moves to the final stage because this node was removed from its cluster or can no longer join one. */
    public List<FormationOutput> onRemoved(long nowNanos) {
        List<FormationOutput> outputs = new ArrayList<>();
        if (stage != FormationStage.OUT) {
            abandonAttempt(outputs);
            enterOutStage(isLeaving ? "has left its cluster" : "was removed from its cluster and must be restarted");
        }
        return advance(nowNanos, outputs);
    }

    /** Handles a message from another node. Messages may arrive late or more than once. */
    public List<FormationOutput> receive(long nowNanos, NodeId from, FormationMessage message) {
        List<FormationOutput> outputs = new ArrayList<>();
        if (from.equals(context.self())) {
            return outputs;
        }
        voter.expireVoteIfDue(nowNanos, stage);
        if (message instanceof FormationMessage.VoteRequest request) {
            onVoteRequest(nowNanos, from, request, outputs);
        } else if (message instanceof FormationMessage.Vote vote) {
            candidate.onVote(nowNanos, from, vote, outputs);
        } else if (message instanceof FormationMessage.Rejection rejection) {
            candidate.onRejection(from, rejection);
        } else if (message instanceof FormationMessage.Release release) {
            voter.onRelease(from, release.attemptId(), stage);
        } else if (message instanceof FormationMessage.Invite invite) {
            onInvite(nowNanos, from, invite, outputs);
        } else if (message instanceof FormationMessage.Confirm confirm) {
            onConfirm(from, confirm);
        } else if (message instanceof FormationMessage.AddressQuery query) {
            onAddressQuery(from, query, outputs);
        } else if (message instanceof FormationMessage.AddressReply reply) {
            admissionCheck.onReply(nowNanos, from, reply, outputs);
            sendExitProofs(List.of(from), outputs);
        } else if (message instanceof FormationMessage.ExitProof proof) {
            recordedCluster.onExitProved(proof.node());
            admissionCheck.onExitProof(proof.node(), members, outputs);
        } else {
            throw new AssertionError("Unhandled message " + message);
        }
        return advance(nowNanos, outputs);
    }

    /** Returns the state that this node currently advertises to its peers. */
    public AdvertisedState advertisedState() {
        return stateReporter.advertisedState();
    }

    /**
     * Returns a human-readable description of what this node is waiting for, or a warning. It is empty if there is
     * nothing to report.
     */
    public String statusText() {
        return stateReporter.statusText();
    }

    private void onVoteRequest(
            long nowNanos, NodeId from, FormationMessage.VoteRequest request, List<FormationOutput> outputs) {
        FormationMessage reply = voter.onVoteRequest(nowNanos, from, request, stage, maturity(nowNanos));
        if (reply != null) {
            outputs.add(new FormationOutput.Send(from, reply));
        }
    }

    private void onAddressQuery(NodeId from, FormationMessage.AddressQuery query, List<FormationOutput> outputs) {
        if (stage == FormationStage.MEMBER && query.attemptId() == target.clusterId() && !members.isEmpty()) {
            boolean hasStore = recordArbiter.isAvailable();
            outputs.add(new FormationOutput.Send(from, admissionCheck.reply(query, from, members, hasStore)));
        }
    }

    private void onInvite(long nowNanos, NodeId from, FormationMessage.Invite invite, List<FormationOutput> outputs) {
        if (stage == FormationStage.SEEKING && voter.canAcceptInvite(nowNanos, from, invite.attemptId())) {
            stage = FormationStage.INVITED;
            requestJoin(new TargetCluster(invite.attemptId(), List.of(from), false), outputs);
        }
    }

    private void onConfirm(NodeId from, FormationMessage.Confirm confirm) {
        if (stage == FormationStage.INVITED && voter.hasVotedFor(from, confirm.attemptId())) {
            markTargetConfirmed();
        }
    }

    private void markTargetConfirmed() {
        target = target.asConfirmed();
        stage = !members.isEmpty() ? FormationStage.MEMBER : FormationStage.JOINING;
    }

    /**
     * Applies the transitions and retransmissions that are due, reports state changes and schedules the next tick. Runs
     * after each input.
     */
    private List<FormationOutput> advance(long nowNanos, List<FormationOutput> outputs) {
        voter.expireVoteIfDue(nowNanos, stage);
        switch (stage) {
            case SEEKING, ATTEMPTING, JOINING -> joinOrFormCluster(nowNanos, outputs);
            case FOUNDING -> advanceFounder(nowNanos, outputs);
            case INVITED -> advanceInvitee(nowNanos, outputs);
            case MEMBER -> advanceMember(nowNanos, outputs);
            case OUT -> {}
        }
        if (stage == FormationStage.FOUNDING) {
            candidate.sendToVotersIfDue(nowNanos, new FormationMessage.Invite(target.clusterId()), outputs);
        } else if (stage == FormationStage.MEMBER) {
            candidate.resendConfirmation(nowNanos, target.clusterId(), outputs);
        }
        reportState(nowNanos, outputs);
        nextTickNanos = computeNextTickNanos(nowNanos);
        assertInvariants(nowNanos);
        return outputs;
    }

    private void assertInvariants(long nowNanos) {
        boolean isCandidate = stage == FormationStage.ATTEMPTING || stage == FormationStage.FOUNDING;
        boolean isOnProbation = stage == FormationStage.FOUNDING || stage == FormationStage.INVITED;
        assert isCandidate == candidate.hasAttempt() || stage == FormationStage.MEMBER
                : "attempt and stage disagree in " + this;
        assert !(isCandidate && isBoundByVote()) : "a candidate has voted for another in " + this;
        assert stage != FormationStage.INVITED
                        || voter.hasVotedFor(target.joinNodes().get(0), target.clusterId())
                : "invited without a vote in " + this;
        assert !stage.hasCluster() || target.isConfirmed() != isOnProbation
                : "confirmation and stage disagree in " + this;
        assert stage.hasCluster() || stage == FormationStage.OUT || members.isEmpty()
                : "an unnoticed member in " + this;
        assert nextTickNanos - nowNanos > 0 : "the next tick is not in the future in " + this;
    }

    @Override
    public String toString() {
        return "formation of " + context.self() + ": " + stage + ", " + target + ", members " + members;
    }

    /** A member without a store advertises that of its cluster, so that strangers do not join through it. */
    private void reportState(long nowNanos, List<FormationOutput> outputs) {
        long storeId = context.storeId() != 0 || !stage.hasCluster()
                ? context.storeId()
                : view.findRecordedPeer(id -> id == target.clusterId())
                        .map(AdvertisedState::storeId)
                        .orElse(0L);
        boolean isRecorded = stage.hasCluster() && recordArbiter.isInOwnRecord(target.clusterId());
        AdvertisedState before = advertisedState();
        stateReporter.reportChanges(
                nowNanos,
                stage,
                maturity(nowNanos),
                target,
                ignoresStrangers() ? storeId : 0,
                ignoresStrangers() && isRecorded,
                outputs);
        if (!advertisedState().equals(before)) {
            updateView(nowNanos);
        }
    }

    private void joinOrFormCluster(long nowNanos, List<FormationOutput> outputs) {
        long clusterId = view.clusterToJoin();
        if (!members.isEmpty()) {
            // The cluster may have admitted this node through a join request that the node has since abandoned.
            abandonAttempt(outputs);
            confirmOrDissolve(
                    target.isConfirmed() ? Ruling.ACCEPTED : arbiterOfTarget().ruleOnLateMember(), outputs);
        } else if (clusterId != 0) {
            abandonAttempt(outputs);
            joinCluster(nowNanos, clusterId, outputs);
        } else {
            formCluster(nowNanos, outputs);
        }
    }

    private void joinCluster(long nowNanos, long clusterId, List<FormationOutput> outputs) {
        stage = FormationStage.JOINING;
        recordedCluster.readRecordIfDue(nowNanos, outputs); // The cluster may be replaced meanwhile.
        boolean isRequested = target.clusterId() == clusterId
                && target.isConfirmed()
                && target.joinNodes().stream().anyMatch(node -> view.advertises(node, AdvertisedState::isMember));
        if (admissionCheck.checkOrAsk(nowNanos, clusterId, outputs) && !isRequested) {
            requestJoin(
                    new TargetCluster(
                            clusterId,
                            view.joinNodesOf(clusterId).stream()
                                    .limit(MAX_ASKED_TO_JOIN)
                                    .toList(),
                            true),
                    outputs);
        }
    }

    private void formCluster(long nowNanos, List<FormationOutput> outputs) {
        if (stage == FormationStage.JOINING) {
            stage = FormationStage.SEEKING;
        }
        recordedCluster.updateGoneVoters(
                nowNanos, view, strangers, context.settings().source());
        if (recordedCluster.isHeldByOtherCluster(nowNanos)
                && !voter.hasVoted()
                && candidacyPolicy.isReadyToFound(nowNanos, maturity(nowNanos))) {
            recordedCluster.challengeIfDue(nowNanos, outputs);
        }
        recordedCluster.readRecordIfDue(nowNanos, outputs);
        if (stage == FormationStage.SEEKING
                && !isBoundByVote()
                && candidate.isBackoffOver(nowNanos)
                && candidacyPolicy.findBlockingReason(nowNanos, maturity(nowNanos)) == null) {
            candidate.startAttempt(nowNanos);
            stage = FormationStage.ATTEMPTING;
        }
        if (stage == FormationStage.ATTEMPTING) {
            advanceAttempt(nowNanos, outputs);
        }
    }

    private boolean isBoundByVote() {
        return voter.hasVoted() && !context.disables(FormationRule.ONE_VOTE);
    }

    private void advanceAttempt(long nowNanos, List<FormationOutput> outputs) {
        Arbiter arbiter = recordedCluster.isRecordKept() ? recordArbiter : voteArbiter;
        Ruling ruling = candidate.advanceAttempt(nowNanos, arbiter, maturity(nowNanos), outputs);
        if (ruling.isAccepted()) {
            target = new TargetCluster(
                    candidate.currentAttempt().id(),
                    List.of(),
                    context.settings().initialNodes() == 1);
            stage = target.isConfirmed() ? FormationStage.MEMBER : FormationStage.FOUNDING;
            voter.clearVote();
            outputs.add(new FormationOutput.Form(target.clusterId()));
        } else if (ruling.rejection() != null) {
            stage = FormationStage.SEEKING;
        }
    }

    private void abandonAttempt(List<FormationOutput> outputs) {
        if (stage == FormationStage.ATTEMPTING) {
            candidate.releaseVotes(outputs);
            stage = FormationStage.SEEKING;
        }
    }

    /** Returns the record once it is known to hold the target cluster, which an invited node learns from its peers. */
    private Arbiter arbiterOfTarget() {
        FormationRule rule =
                stage == FormationStage.MEMBER ? FormationRule.IGNORE_STRANGERS : FormationRule.PATIENT_FOUNDING;
        if (!recordArbiter.isRecorded(target.clusterId()) || context.disables(rule)) {
            return voteArbiter;
        }
        voteArbiter.forgetOlderCluster();
        return recordArbiter;
    }

    private void advanceFounder(long nowNanos, List<FormationOutput> outputs) {
        boolean isOverdue = nowNanos - founderDeadlineNanos() >= 0;
        Ruling ruling = arbiterOfTarget().ruleOnFounder(isOverdue, members.size(), candidacyPolicy.quorumSize());
        if (ruling.isAccepted()) {
            target = target.asConfirmed();
            stage = FormationStage.MEMBER;
            candidate.resetResendTimer(nowNanos);
        } else if (ruling.rejection() != null) {
            dissolve(ruling.rejection(), outputs);
        }
    }

    private long founderDeadlineNanos() {
        return candidate.currentAttempt().startNanos()
                + context.settings().confirmWithin().toNanos();
    }

    private void advanceInvitee(long nowNanos, List<FormationOutput> outputs) {
        if (!view.membersOf(target.clusterId()).isEmpty()) {
            markTargetConfirmed();
        } else if (nowNanos - voter.invitationDeadlineNanos() >= 0) {
            Ruling ruling =
                    arbiterOfTarget().ruleOnOverdueInvitee(voter.currentVote().candidate());
            if (ruling.rejection() != null && members.isEmpty()) {
                stage = FormationStage.SEEKING;
            } else {
                confirmOrDissolve(ruling, outputs);
            }
        }
    }

    private void advanceMember(long nowNanos, List<FormationOutput> outputs) {
        target = new TargetCluster(view.resolveClusterId(members, target.clusterId()), target.joinNodes(), true);
        Ruling ruling = arbiterOfTarget().ruleOnMember(nowNanos, target.clusterId(), members);
        if (ruling.rejection() != null && !isLeaving) {
            dissolve(ruling.rejection(), outputs);
        } else {
            voteArbiter.checkOlderClusterIfDue(nowNanos, outputs);
        }
    }

    private void confirmOrDissolve(Ruling ruling, List<FormationOutput> outputs) {
        if (ruling.isAccepted()) {
            markTargetConfirmed();
        } else if (ruling.rejection() != null) {
            dissolve(ruling.rejection(), outputs);
        }
    }

    private void requestJoin(TargetCluster newTarget, List<FormationOutput> outputs) {
        target = newTarget;
        outputs.add(new FormationOutput.Join(newTarget.clusterId(), newTarget.joinNodes()));
    }

    private void dissolve(String reason, List<FormationOutput> outputs) {
        outputs.add(new FormationOutput.Dissolve(reason));
        enterOutStage(reason);
    }

    private void enterOutStage(String reason) {
        stage = context.disables(FormationRule.ONCE_A_MEMBER) ? FormationStage.SEEKING : FormationStage.OUT;
        stateReporter.setOutReason(reason);
        members = Collections.emptySortedSet();
        candidate.discardAttempt();
        if (stage == FormationStage.OUT) {
            voter.clearVote();
        }
    }

    /** A node that has read the record is never young, because the record does not depend on earlier votes. */
    private FormationMessage.Maturity maturity(long nowNanos) {
        return !recordedCluster.hasRecord() && voteArbiter.isYoung(nowNanos)
                ? FormationMessage.Maturity.YOUNG
                : FormationMessage.Maturity.MATURE;
    }

    private long computeNextTickNanos(long nowNanos) {
        boolean isIdle = stage == FormationStage.OUT || (stage == FormationStage.MEMBER && !candidate.hasAttempt());
        long nextNanos = nowNanos + (isIdle ? IDLE_TICK_NANOS : candidate.resendIntervalNanos());
        long deadlineNanos = switch (stage) {
            case FOUNDING -> founderDeadlineNanos();
            case INVITED -> voter.invitationDeadlineNanos();
            case MEMBER -> voteArbiter.yieldAtNanosOr(nextNanos);
            case SEEKING, ATTEMPTING, JOINING, OUT -> nextNanos;
        };
        return deadlineNanos - nowNanos > 0 && deadlineNanos - nextNanos < 0 ? deadlineNanos : nextNanos;
    }
}
