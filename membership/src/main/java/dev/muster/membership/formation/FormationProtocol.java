package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which cluster a node joins, and whether it forms one. Not thread safe: an actor owns it.
 *
 * <pre>{@code
 *            enough contact points, lowest           quorum of votes             initial nodes in time
 *   SEEKING -------------------------------> ATTEMPTING -----------------> FOUNDING -----------------> MEMBER
 *    |  ^ <---- no quorum: release, back off -----'                            '---- not in time ----> OUT
 *    |  |
 *    |  '---- invitation ran out, not joined ---- INVITED --- confirmed, joined ---------------------> MEMBER
 *    |--- voted, and invited by the founder ----^  '------- joined, but not confirmed in time -----> OUT
 *    '--- a member of a confirmed cluster is seen --> JOINING --- joined ----------------------------> MEMBER
 * }</pre>
 *
 * <p>Why two clusters cannot arise is argued in docs/internals/formation.md. In short: a founder needs the votes of a majority, a node
 * votes for one candidate at a time, and a cluster that is not confirmed is dissolved before any of its votes ends.
 */
@Pure
public final class FormationProtocol {
    private static final long IDLE_TICK_NANOS = 3_600_000_000_000L;

    private final FormationSettings settings;
    private final NodeId self;
    private final Set<FormationRule> disabledRules;
    private final CandidacyPolicy candidacyPolicy;
    private final FormationView view;
    private final FormationCandidate candidate;
    private final FormationVoter voter;
    private final FormationStateReporter stateReporter;
    private final OlderClusterDetector olderClusterDetector = new OlderClusterDetector();
    private final RecordedClusterTracker recordedCluster;
    private final long confirmWithinNanos;
    private final long matureAtNanos;

    private FormationStage stage = FormationStage.SEEKING;
    private SortedSet<NodeId> members = Collections.emptySortedSet();
    private TargetCluster target = TargetCluster.NONE;
    private long nextTickNanos;
    private boolean isLeaving;

    /**
     * A node that has just started.
     *
     * @param maxLeaseDuration how long a member may act after it has lost touch with the others; null if no store keeps a record of the cluster
     * @param random chance for attempt numbers and back-off
     */
    public FormationProtocol(
            NodeStartTime startTime,
            FormationSettings settings,
            @Nullable Duration maxLeaseDuration,
            RandomGenerator random) {
        this(startTime, settings, maxLeaseDuration, random, EnumSet.noneOf(FormationRule.class));
    }

    /** With some rules switched off, for simulations. */
    public FormationProtocol(
            NodeStartTime startTime,
            FormationSettings settings,
            @Nullable Duration maxLeaseDuration,
            RandomGenerator random,
            Set<FormationRule> disabledRules) {
        long nowNanos = startTime.startNanos();
        this.self = startTime.self();
        this.settings = settings;
        this.disabledRules = EnumSet.noneOf(FormationRule.class);
        this.disabledRules.addAll(disabledRules);
        this.recordedCluster = new RecordedClusterTracker(
                disabledRules.contains(FormationRule.STORE) ? null : maxLeaseDuration, nowNanos);
        this.candidacyPolicy = new CandidacyPolicy(self, settings, recordedCluster, this.disabledRules);
        this.view = new FormationView(self, nowNanos);
        this.candidate = new FormationCandidate(startTime, settings, random, recordedCluster, this.disabledRules);
        this.voter = new FormationVoter(self, settings, this.disabledRules);
        this.stateReporter = new FormationStateReporter(candidacyPolicy, view, candidate, voter);
        this.confirmWithinNanos = settings.confirmWithin().toNanos();
        boolean isNeverYoung = settings.initialNodes() == 1 || disabledRules.contains(FormationRule.YOUNG_RUNS);
        this.matureAtNanos =
                isNeverYoung ? nowNanos : nowNanos + settings.youngPeriod().toNanos();
        this.nextTickNanos = nowNanos;
    }

    /** Time has passed. To be called at {@link #nextTickNanos} or later; earlier is harmless. */
    public List<FormationOutput> tick(long nowNanos) {
        return advance(nowNanos, new ArrayList<>());
    }

    /** When to tick next; changes with every input. */
    public long nextTickNanos() {
        return nextTickNanos;
    }

    /** The source of contact points has given an answer, right or wrong. */
    public List<FormationOutput> onContactsDiscovered(long nowNanos, SortedSet<ContactPoint> contacts) {
        view.updateContacts(nowNanos, contacts);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The live nodes of the failure detector's group are these, each with its newest standing. */
    public List<FormationOutput> onPeersChanged(long nowNanos, SortedMap<NodeId, AdvertisedState> peers) {
        view.updatePeers(nowNanos, peers);
        return advance(nowNanos, new ArrayList<>());
    }

    /** These are the members of the cluster that this node is a member of; nobody before it is one. */
    public List<FormationOutput> onMembersChanged(long nowNanos, Collection<NodeId> currentMembers) {
        members = new TreeSet<>(currentMembers);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Whether this node may act for its cluster now; matters once it is a member. */
    public List<FormationOutput> onLeaseStatus(long nowNanos, boolean hasLease) {
        stateReporter.setHasLease(hasLease);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * The store has answered a question or a write with the record that is present.
     *
     * @param terminatedVoters the voters in it whose ports on this machine are closed
     */
    public List<FormationOutput> onRecordReceived(
            long nowNanos, ClusterRecord record, SortedSet<NodeId> terminatedVoters) {
        recordedCluster.onRecordReceived(record, terminatedVoters);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The store has not answered; {@code reason} is for people. */
    public List<FormationOutput> onRecordFailure(long nowNanos, String reason) {
        recordedCluster.onRequestFailed(reason);
        return advance(nowNanos, new ArrayList<>());
    }

    /** This node has begun to leave its cluster, as it was told to; {@link #onRemoved} follows. */
    public void onLeaving() {
        isLeaving = true;
    }

    /** This node is no member any more, or can become none: this run is over. */
    public List<FormationOutput> onRemoved(long nowNanos) {
        List<FormationOutput> outputs = new ArrayList<>();
        if (stage != FormationStage.OUT) {
            abandonAttempt(outputs);
            enterOutStage(isLeaving ? "has left its cluster" : "was removed from its cluster and must be restarted");
        }
        return advance(nowNanos, outputs);
    }

    /** A message has arrived, perhaps late or twice. */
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
        } else {
            throw new AssertionError("Unhandled message " + message);
        }
        return advance(nowNanos, outputs);
    }

    /** What this node is. */
    public AdvertisedState advertisedState() {
        return stateReporter.advertisedState();
    }

    /** What this node waits for or warns of, for people; empty when all is well. */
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
        stateReporter.reportChanges(nowNanos, stage, maturity(nowNanos), target, outputs);
        nextTickNanos = computeNextTickNanos(nowNanos);
        return outputs;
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
        recordedCluster.readRecordIfDue(nowNanos, outputs);
        recordedCluster.updateGoneVoters(nowNanos, view, settings.source());
        boolean isUnbound = !voter.hasVoted() || disabledRules.contains(FormationRule.ONE_VOTE);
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

    /** The cluster took this node, although it had turned to something else since it tried to join. */
    private void onBecameMember(List<FormationOutput> outputs) {
        if (target.isConfirmed()) {
            stage = FormationStage.MEMBER;
        } else {
            dissolve("became a member after its invitation had expired and must be restarted", outputs);
        }
    }

    private void checkProbationAsFounder(long nowNanos, List<FormationOutput> outputs) {
        boolean isProbationOver = nowNanos - candidate.currentAttempt().startNanos() - confirmWithinNanos >= 0;
        if (isProbationOver && !disabledRules.contains(FormationRule.PROBATION)) {
            dissolve(
                    "dissolved the cluster it had formed, which reached only " + members.size() + " of "
                            + candidacyPolicy.quorumSize() + " required members (initial-nodes) within "
                            + settings.confirmWithin().toMillis() + " ms",
                    outputs);
        } else if (view.clusterToJoin() != 0) {
            dissolve("dissolved the cluster it was forming because another cluster already exists", outputs);
        } else if (members.size() >= candidacyPolicy.quorumSize()) {
            target = target.asConfirmed();
            stage = FormationStage.MEMBER;
            candidate.resetResendTimer(nowNanos);
        }
    }

    private void checkProbationAsInvitee(long nowNanos, List<FormationOutput> outputs) {
        if (view.hasVisibleMemberOf(target.clusterId())) {
            markTargetConfirmed();
        } else if (nowNanos - voter.invitationDeadlineNanos() >= 0
                && !disabledRules.contains(FormationRule.PROBATION)) {
            if (!members.isEmpty()) {
                String founder = voter.currentVote().candidate().address();
                dissolve("left the cluster formed by " + founder + ", as it was not confirmed in time", outputs);
            } else {
                stage = FormationStage.SEEKING;
            }
        }
    }

    /** A node that forms alone would do so again, so it stays. */
    private void checkForOlderCluster(long nowNanos, List<FormationOutput> outputs) {
        target = new TargetCluster(view.resolveClusterId(members, target.clusterId()), target.joinNodes(), true);
        olderClusterDetector.update(nowNanos, target.clusterId(), view, members);
        boolean mayDissolve =
                settings.initialNodes() > 1 && !isLeaving && !disabledRules.contains(FormationRule.YOUNGER_ENDS);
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
        stage = disabledRules.contains(FormationRule.ONCE_A_MEMBER) ? FormationStage.SEEKING : FormationStage.OUT;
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
