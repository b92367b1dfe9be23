package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.FormationRule;
import dev.muster.membership.rules.PlantedFaults;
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
 * live, the one with the lowest address becomes a candidate and requests votes from the others. With a quorum it
 * becomes the founder: it forms a cluster and invites its voters. That cluster is on probation. It is confirmed if it
 * reaches the required number of members within {@code confirmWithin}, and dissolved otherwise. A
 * cluster that is in the store's record is never dissolved, because the record rules out a second one.
 *
 * <pre>{@code
 *            enough contact points, lowest           quorum of votes           enough members in time
 *   SEEKING -------------------------------> ATTEMPTING -----------------> FOUNDING -----------------> MEMBER
 *    |  ^ <---- no quorum: release, back off -----'                            '---- not in time ----> OUT
 *    |  |
 *    |  '---- invitation expired, not joined ---- INVITED --- confirmed, joined ---------------------> MEMBER
 *    |--- voted, and invited by the founder ----^  '------- joined, but not confirmed in time -----> OUT
 *    '--- a member of a confirmed cluster is seen --> JOINING --- joined ----------------------------> MEMBER
 * }</pre>
 *
 * <p>Two clusters cannot form because a founder needs the votes of a majority, a node votes for one candidate at a
 * time, and an unconfirmed cluster is dissolved before any of its votes expires. The full argument is in
 * docs/internals/formation.md.
 */
@Pure
public final class FormationProtocol {
    private static final long IDLE_TICK_NANOS = 3_600_000_000_000L;

    private final FormationSettings settings;
    private final NodeId self;
    private final PlantedFaults faults;
    private final CandidacyPolicy candidacyPolicy;
    private final FormationView view;
    private final FormationCandidate candidate;
    private final FormationVoter voter;
    private final FormationStateReporter stateReporter;
    private final OlderClusterDetector olderClusterDetector = new OlderClusterDetector();
    private final StrangerFilter strangers = new StrangerFilter();
    private final RecordedClusterTracker recordedCluster;
    private final AdmissionCheck admissionCheck;
    private final long confirmWithinNanos;
    private final long matureAtNanos;

    private FormationStage stage = FormationStage.SEEKING;
    private SortedSet<NodeId> members = Collections.emptySortedSet();
    private TargetCluster target = TargetCluster.NONE;
    private long nextTickNanos;
    private final long storeId;
    private boolean isLeaving;
    private boolean isClusterRecorded;

    /** Creates the state machine of a node that has just started. It draws attempt ids and backoff from {@code random}. */
    public FormationProtocol(FormationContext context, RandomGenerator random) {
        long nowNanos = context.startNanos();
        this.self = context.self();
        this.settings = context.settings();
        this.faults = context.faults();
        this.storeId = context.storeId();
        this.recordedCluster = new RecordedClusterTracker(context);
        this.candidacyPolicy = new CandidacyPolicy(context, recordedCluster);
        this.view = new FormationView(self, nowNanos);
        this.candidate = new FormationCandidate(context, random, recordedCluster);
        this.voter = new FormationVoter(context);
        this.admissionCheck = new AdmissionCheck(context, view);
        this.stateReporter = new FormationStateReporter(candidacyPolicy, view, candidate, voter, admissionCheck);
        this.confirmWithinNanos = settings.confirmWithin().toNanos();
        boolean isNeverYoung = settings.initialNodes() == 1 || faults.disables(FormationRule.YOUNG_RUNS);
        this.matureAtNanos =
                isNeverYoung ? nowNanos : nowNanos + settings.youngPeriod().toNanos();
        this.nextTickNanos = nowNanos;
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

    /** A node that has a cluster does not read the record again, so only one without a cluster compares it. */
    private void updateView(long nowNanos) {
        AdvertisedState own = advertisedState();
        view.updatePeers(
                nowNanos,
                strangers.ownPeers(own, members, id -> own.clusterId() != 0 || recordedCluster.mayBeRecorded(id)));
    }

    private boolean ignoresStrangers() {
        return !faults.disables(FormationRule.IGNORE_STRANGERS);
    }

    /** Returns whether this node's own store has its target cluster in the record. */
    private boolean isTargetInOwnRecord() {
        return storeId != 0
                && recordedCluster.isRecordKept()
                && (isClusterRecorded || recordedCluster.isRecordedCluster(target.clusterId()));
    }

    private boolean isTargetRecorded() {
        return isTargetInOwnRecord()
                || view.findRecordedPeer(id -> id == target.clusterId()).isPresent();
    }

    /** Returns whether the target cluster needs no probation, because the record rules out a second cluster. */
    private boolean isTargetSafe() {
        return isTargetRecorded() && !faults.disables(FormationRule.PATIENT_FOUNDING);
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
        stateReporter.setHasLease(hasLease);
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
        isClusterRecorded = true;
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
        if (from.equals(self)) {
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
        FormationMessage reply = voter.onVoteRequest(nowNanos, from, request, stage, view, maturity(nowNanos));
        if (reply != null) {
            outputs.add(new FormationOutput.Send(from, reply));
        }
    }

    private void onAddressQuery(NodeId from, FormationMessage.AddressQuery query, List<FormationOutput> outputs) {
        if (stage == FormationStage.MEMBER && query.attemptId() == target.clusterId() && !members.isEmpty()) {
            boolean hasStore = recordedCluster.isRecordKept() || isClusterRecorded;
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
            case FOUNDING -> checkProbationAsFounder(nowNanos, outputs);
            case INVITED -> checkProbationAsInvitee(nowNanos, outputs);
            case MEMBER -> checkForOlderCluster(nowNanos, outputs);
            case OUT -> {}
        }
        if (stage == FormationStage.FOUNDING) {
            candidate.sendToVotersIfDue(nowNanos, new FormationMessage.Invite(target.clusterId()), outputs);
        } else if (stage == FormationStage.MEMBER) {
            candidate.resendConfirmation(nowNanos, target.clusterId(), confirmWithinNanos, outputs);
        }
        reportState(nowNanos, outputs);
        nextTickNanos = computeNextTickNanos(nowNanos);
        return outputs;
    }

    /** A member without a store advertises that of its cluster, so that strangers do not join through it. */
    private void reportState(long nowNanos, List<FormationOutput> outputs) {
        boolean hasCluster =
                stage == FormationStage.FOUNDING || stage == FormationStage.INVITED || stage == FormationStage.MEMBER;
        long advertisedStoreId = storeId != 0 || !hasCluster
                ? storeId
                : view.findRecordedPeer(id -> id == target.clusterId())
                        .map(AdvertisedState::storeId)
                        .orElse(0L);
        AdvertisedState before = advertisedState();
        stateReporter.reportChanges(
                nowNanos,
                stage,
                maturity(nowNanos),
                target,
                ignoresStrangers() ? advertisedStoreId : 0,
                ignoresStrangers() && hasCluster && isTargetInOwnRecord(),
                outputs);
        if (!advertisedState().equals(before)) {
            updateView(nowNanos);
        }
    }

    private void joinOrFormCluster(long nowNanos, List<FormationOutput> outputs) {
        if (!members.isEmpty()) {
            abandonAttempt(outputs);
            onBecameMember(outputs);
            return;
        }
        long clusterId = view.clusterToJoin();
        if (clusterId != 0) {
            abandonAttempt(outputs);
            stage = FormationStage.JOINING;
            recordedCluster.readRecordIfDue(nowNanos, outputs); // The cluster may be replaced meanwhile.
            if (!admissionCheck.checkOrAsk(nowNanos, clusterId, outputs)) {
                return;
            }
            if (target.clusterId() != clusterId
                    || !target.isConfirmed()
                    || target.joinNodes().stream().noneMatch(view::isConfirmedMember)) {
                requestJoin(new TargetCluster(clusterId, view.joinNodesOf(clusterId), true), outputs);
            }
            return;
        }
        if (stage == FormationStage.JOINING) {
            stage = FormationStage.SEEKING;
        }
        recordedCluster.updateGoneVoters(nowNanos, view, strangers, settings.source());
        if (recordedCluster.isHeldByOtherCluster(nowNanos)
                && !voter.hasVoted()
                && candidacyPolicy.isReadyToFound(nowNanos, view, maturity(nowNanos))) {
            recordedCluster.challengeIfDue(nowNanos, outputs);
        }
        recordedCluster.readRecordIfDue(nowNanos, outputs);
        boolean isUnbound = !voter.hasVoted() || faults.disables(FormationRule.ONE_VOTE);
        if (stage == FormationStage.SEEKING
                && isUnbound
                && candidate.isBackoffOver(nowNanos)
                && candidacyPolicy.findBlockingReason(nowNanos, view, maturity(nowNanos)) == null) {
            candidate.startAttempt(nowNanos, view);
            stage = FormationStage.ATTEMPTING;
        }
        if (stage == FormationStage.ATTEMPTING) {
            advanceAttempt(nowNanos, outputs);
        }
    }

    private void advanceAttempt(long nowNanos, List<FormationOutput> outputs) {
        switch (candidate.advanceAttempt(nowNanos, view, candidacyPolicy, maturity(nowNanos), outputs)) {
            case PENDING -> {}
            case FAILED -> stage = FormationStage.SEEKING;
            case HAS_QUORUM -> {
                target = new TargetCluster(candidate.currentAttempt().id(), List.of(), settings.initialNodes() == 1);
                stage = target.isConfirmed() ? FormationStage.MEMBER : FormationStage.FOUNDING;
                voter.clearVote();
                outputs.add(new FormationOutput.Form(target.clusterId()));
            }
        }
    }

    private void abandonAttempt(List<FormationOutput> outputs) {
        if (stage == FormationStage.ATTEMPTING) {
            candidate.releaseVotes(outputs);
            stage = FormationStage.SEEKING;
        }
    }

    /**
     * Handles a cluster accepting this node, possibly through a join request that the node has since abandoned. The
     * node stays only if the cluster it tried to join is confirmed or recorded.
     */
    private void onBecameMember(List<FormationOutput> outputs) {
        if (target.isConfirmed() || isTargetSafe()) {
            markTargetConfirmed();
        } else {
            dissolve("became a member after its invitation had expired and must be restarted", outputs);
        }
    }

    private void checkProbationAsFounder(long nowNanos, List<FormationOutput> outputs) {
        boolean isProbationOver = nowNanos - candidate.currentAttempt().startNanos() - confirmWithinNanos >= 0;
        boolean hasEnoughMembers = members.size() >= candidacyPolicy.quorumSize();
        if (isTargetSafe()) {
            // Only a confirmed cluster admits other nodes than the voters, which may have died.
            if (hasEnoughMembers || isProbationOver) {
                confirmAsFounder(nowNanos);
            }
        } else if (isProbationOver && !faults.disables(FormationRule.PROBATION)) {
            dissolve(
                    "dissolved the cluster it had formed, which reached only " + members.size() + " of "
                            + candidacyPolicy.quorumSize() + " required members (initial-nodes) within "
                            + settings.confirmWithin().toMillis() + " ms",
                    outputs);
        } else if (view.clusterToJoin() != 0) {
            dissolve("dissolved the cluster it was forming because another cluster already exists", outputs);
        } else if (hasEnoughMembers) {
            confirmAsFounder(nowNanos);
        }
    }

    private void confirmAsFounder(long nowNanos) {
        target = target.asConfirmed();
        stage = FormationStage.MEMBER;
        candidate.resetResendTimer(nowNanos);
    }

    private void checkProbationAsInvitee(long nowNanos, List<FormationOutput> outputs) {
        if (view.hasVisibleMemberOf(target.clusterId())) {
            markTargetConfirmed();
        } else if (nowNanos - voter.invitationDeadlineNanos() >= 0 && !faults.disables(FormationRule.PROBATION)) {
            if (isTargetSafe()) {
                markTargetConfirmed();
            } else if (!members.isEmpty()) {
                String founder = voter.currentVote().candidate().address();
                dissolve("left the cluster formed by " + founder + ", as it was not confirmed in time", outputs);
            } else {
                stage = FormationStage.SEEKING;
            }
        }
    }

    /**
     * Shuts this member down once an older cluster has been visible for {@code stableFor}. A node with
     * {@code initialNodes} of 1 stays, because it would only form its own cluster again after a restart.
     */
    private void checkForOlderCluster(long nowNanos, List<FormationOutput> outputs) {
        target = new TargetCluster(view.resolveClusterId(members, target.clusterId()), target.joinNodes(), true);
        olderClusterDetector.update(
                nowNanos,
                target.clusterId(),
                ignoresStrangers() && isTargetRecorded(),
                recordedCluster.isRecordNeeded(),
                view,
                members);
        boolean mayDissolve = settings.initialNodes() > 1 && !isLeaving && !faults.disables(FormationRule.YOUNGER_ENDS);
        if (mayDissolve
                && olderClusterDetector.isOlderClusterVisible()
                && nowNanos - olderClusterDeadlineNanos() >= 0) {
            dissolve(
                    "is shutting down because its cluster " + Long.toHexString(target.clusterId())
                            + " found the older cluster " + Long.toHexString(olderClusterDetector.clusterId()) + " at "
                            + FormationAttempt.formatAddresses(view.joinNodesOf(olderClusterDetector.clusterId()))
                            + "; restart the node to join the older cluster",
                    outputs);
        }
    }

    private long olderClusterDeadlineNanos() {
        return olderClusterDetector.visibleSinceNanos() + settings.stableFor().toNanos();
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
        stage = faults.disables(FormationRule.ONCE_A_MEMBER) ? FormationStage.SEEKING : FormationStage.OUT;
        stateReporter.setOutReason(reason);
        members = Collections.emptySortedSet();
        candidate.discardAttempt();
        if (stage == FormationStage.OUT) {
            voter.clearVote();
        }
    }

    private FormationMessage.Maturity maturity(long nowNanos) {
        return nowNanos - matureAtNanos >= 0 || recordedCluster.hasRecord()
                ? FormationMessage.Maturity.MATURE
                : FormationMessage.Maturity.YOUNG;
    }

    private long computeNextTickNanos(long nowNanos) {
        boolean isIdle = stage == FormationStage.OUT || (stage == FormationStage.MEMBER && !candidate.hasAttempt());
        long nextNanos = nowNanos + (isIdle ? IDLE_TICK_NANOS : candidate.resendIntervalNanos());
        if (stage == FormationStage.MEMBER && olderClusterDetector.isOlderClusterVisible()) {
            return earlierOfTickAndDeadline(nowNanos, nextNanos, olderClusterDeadlineNanos());
        }
        if (stage == FormationStage.FOUNDING) {
            return earlierOfTickAndDeadline(
                    nowNanos, nextNanos, candidate.currentAttempt().startNanos() + confirmWithinNanos);
        }
        return stage == FormationStage.INVITED
                ? earlierOfTickAndDeadline(nowNanos, nextNanos, voter.invitationDeadlineNanos())
                : nextNanos;
    }

    private static long earlierOfTickAndDeadline(long nowNanos, long nextNanos, long deadlineNanos) {
        return deadlineNanos - nowNanos > 0 && deadlineNanos - nextNanos < 0 ? deadlineNanos : nextNanos;
    }
}
