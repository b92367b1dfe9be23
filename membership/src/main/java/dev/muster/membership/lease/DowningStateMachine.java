package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Verdict;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.lease.DeadMemberTracker.PortStatus;
import dev.muster.membership.lease.LeaseMessage.Claim;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides who is out, and whether this node may act. Not thread safe: an actor owns it.
 *
 * <p>Each node holds a <i>lease</i> from a quorum of the members, and does nothing for an entity without one. Who is to be downed is
 * first <i>claimed</i>: whoever goes along with the claim grants that member no more leases, and says how long the
 * last one may still be valid. Once a quorum has no lease of it left, the member can act no more, and is downed. So
 * nothing has to be waited for after its removal.
 *
 * <pre>{@code
 *   accused by those who watch it ---- the same for a while, and this side goes on ----> ACCUSED ---.
 *                                                                                                   | a quorum has
 *   its port refuses connections, or its supervisor says that it ended ----------------> DEAD ------| no lease of it
 *                                                                                                   v
 *                                                                       removed <---- Pekko ---- CLEARED, downed
 * }</pre>
 *
 * <p>Why no two nodes act for one entity is argued in docs/internals/split-brain.md. In short: a lease needs a quorum, a claim needs one, and
 * any two share a member, which does not grant what it has agreed to refuse.
 */
@Pure
public final class DowningStateMachine {
    private final NodeId self;
    private final DowningSettings settings;
    private final Set<DowningRule> disabledRules;
    private final LeaseHolder holder;
    private final RenewalScheduler renewals;
    private final DeadMemberTracker deadMembers;
    private final LeaseGrantor grantor;
    private final DowningCandidates candidates;
    private final ClaimTracker claimTracker = new ClaimTracker();
    private final ExternalLease externalLease;
    private final RecordedVoters recordedVoters;
    private final ClusterRecordUpdater recordUpdater;
    private final DowningDecisions decisions;

    private Picture picture = Picture.EMPTY;
    private Judgement judgement;
    private SortedSet<NodeId> suspected = Collections.emptySortedSet();
    private long renewalNumber;
    private long publishedExpiryNanos;
    private boolean hadLease;
    private boolean hasDownedSelf;

    /** The node {@code self}, which has just started and is no member yet. */
    public DowningStateMachine(NodeId self, DowningSettings settings, long nowNanos) {
        this(self, settings, nowNanos, EnumSet.noneOf(DowningRule.class));
    }

    /** With some rules switched off, for simulations. */
    public DowningStateMachine(NodeId self, DowningSettings settings, long nowNanos, Set<DowningRule> disabledRules) {
        this.self = self;
        this.settings = settings;
        this.disabledRules = EnumSet.noneOf(DowningRule.class);
        this.disabledRules.addAll(disabledRules);
        this.deadMembers = new DeadMemberTracker(settings.renewInterval().toNanos());
        this.recordedVoters = new RecordedVoters(self, this.disabledRules);
        this.recordUpdater = new ClusterRecordUpdater(self, recordedVoters, settings, nowNanos);
        this.holder = new LeaseHolder(self, settings, deadMembers, recordedVoters, this.disabledRules, nowNanos);
        this.renewals = new RenewalScheduler(self, settings, holder, this.disabledRules, nowNanos);
        this.grantor = new LeaseGrantor(
                self,
                deadMembers,
                recordedVoters,
                settings.lease().plus(settings.guard()).toNanos(),
                nowNanos);
        this.candidates = new DowningCandidates(self, settings, deadMembers, this.disabledRules, nowNanos);
        this.externalLease = new ExternalLease(settings.strategy());
        this.decisions = new DowningDecisions(self, deadMembers, claimTracker, holder, grantor, this.disabledRules);
        this.judgement = Judgement.of(picture, settings.strategy());
        this.publishedExpiryNanos = nowNanos;
    }

    /** Time has passed. To be called several times in each sixth of a lease. */
    public List<DowningOutput> tick(long nowNanos) {
        return advance(nowNanos, new ArrayList<>());
    }

    /** This is what is seen now. To be called with each change, in order. */
    public List<DowningOutput> onViewChanged(long nowNanos, Picture next) {
        List<DowningOutput> outputs = new ArrayList<>();
        Picture previous = picture;
        picture = next;
        recordedVoters.onViewChanged(next.census());
        judgement = Judgement.of(next, recordUpdater.effectiveStrategy(picture.census()));
        suspected = next.doubted();
        holder.onViewChanged(nowNanos, next.census());
        deadMembers.onViewChanged(next);
        grantor.onViewChanged(nowNanos, previous, next);
        if (!previous.census().present().equals(next.census().present())) {
            renewals.requestImmediateRenewal();
        }
        for (Voter voter : previous.census().voters()) {
            if (next.census().find(voter.node()).isEmpty()) {
                decisions.onMemberRemoved(nowNanos, voter, outputs);
            }
        }
        pruneRemovedMembers();
        holder.updateLease(nowNanos);
        return advance(nowNanos, outputs);
    }

    /**
     * What the store keeps for the cluster's name, as it answers. If that is another cluster, this one has lost its place; or had none, as it was
     * formed by nodes that know no record, and takes the place of one that is gone.
     */
    public List<DowningOutput> onStoreReply(long nowNanos, ClusterRecord storedRecord) {
        List<DowningOutput> outputs = new ArrayList<>();
        boolean isOwnCluster = recordUpdater.belongsToThisCluster(storedRecord, picture.census());
        if (!isOwnCluster && !recordedVoters.record().voters().isEmpty()) {
            downSelfAsLost(nowNanos, outputs);
        } else if (!isOwnCluster) {
            long restartedVoters = storedRecord.voters().stream()
                    .filter(picture::isAnotherThere)
                    .count();
            boolean isOtherClusterGone =
                    2 * restartedVoters >= storedRecord.voters().size();
            applyRecord(nowNanos, isOtherClusterGone ? storedRecord.without() : ClusterRecord.NONE, outputs);
        } else if (applyRecord(nowNanos, storedRecord, outputs)) {
            recordUpdater.broadcastRecord(storedRecord, picture.census().present(), outputs);
        }
        recordUpdater.onRequestCompleted();
        return advance(nowNanos, outputs);
    }

    /** The store has not answered. What was to be written may have been, or may still be. */
    public List<DowningOutput> onStoreFailure(long nowNanos) {
        recordUpdater.onRequestCompleted();
        return advance(nowNanos, new ArrayList<>());
    }

    /** A member says something. */
    public List<DowningOutput> receive(long nowNanos, NodeId from, LeaseMessage message) {
        List<DowningOutput> outputs = new ArrayList<>();
        if (picture.census().isIn(from)) {
            if (message instanceof LeaseMessage.Renew renewal) {
                grantor.onRenewal(nowNanos, from, renewal, decisions.inheritedVictims(), outputs);
                recordUpdater.onRenewal(from, renewal.recordRevision(), outputs);
            } else if (message instanceof LeaseMessage.Vote vote) {
                recordUpdater.noteRecordSupport(from, vote.recordRevision());
                onVote(nowNanos, from, vote);
            } else if (message instanceof LeaseMessage.RecordUpdate update) {
                recordUpdater.noteRecordSupport(from, update.number());
                applyRecord(nowNanos, update.record(), outputs);
            } else {
                throw new AssertionError("unhandled " + message);
            }
        }
        return advance(nowNanos, outputs);
    }

    /** What became of {@link DowningOutput.ProbePort}. */
    public List<DowningOutput> onPortProbed(long nowNanos, NodeId node, PortStatus portStatus) {
        boolean provesExit = portStatus == PortStatus.REFUSED
                || (portStatus == PortStatus.INCONCLUSIVE && disabledRules.contains(DowningRule.SILENCE_IS_NO_PROOF));
        deadMembers.onProbeResult(nowNanos, node, provesExit ? PortStatus.REFUSED : portStatus);
        List<DowningOutput> outputs = new ArrayList<>();
        if (provesExit) {
            grantor.onDeathConfirmed(nowNanos, node, decisions.inheritedVictims(), outputs);
        }
        return advance(nowNanos, outputs);
    }

    /** A connection to where {@code node} listens has ended. That proves nothing, but is the first that is seen of its end. */
    public List<DowningOutput> onConnectionClosed(long nowNanos, NodeId node) {
        deadMembers.onConnectionClosed(nowNanos, node);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * To whom this node should hold a connection, so as to see it end: to all members, if it is among the first who would down them;
     * the others need not know so soon. Whoever exits is expected to end.
     */
    public SortedSet<NodeId> livenessConnectionTargets() {
        if (!candidates.isFirstResponder(picture.census())) {
            return Collections.emptySortedSet();
        }
        SortedSet<NodeId> targets = picture.census().possible();
        targets.remove(self);
        return targets;
    }

    /** Whoever started the process of {@code node} says that it has ended. To be called only by one who knows. */
    public List<DowningOutput> onProcessExitReported(long nowNanos, NodeId node) {
        deadMembers.markExitReported(node);
        return advance(nowNanos, new ArrayList<>());
    }

    /** {@code quarantiningMember} says that it has quarantined this node, as it does with whomever it has removed: it will not hear this node again. */
    public List<DowningOutput> onQuarantined(long nowNanos, NodeId quarantiningMember) {
        holder.onQuarantinedBy(quarantiningMember);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The lease outside of the cluster was acquired. */
    public List<DowningOutput> onExternalLeaseAcquired(long nowNanos) {
        externalLease.onAcquired(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The lease outside of the cluster is held by another, or could not be acquired: this side ends. */
    public List<DowningOutput> onExternalLeaseDenied(long nowNanos) {
        externalLease.onDenied();
        List<DowningOutput> outputs = new ArrayList<>();
        if (!judgement.victims().isEmpty()) {
            List<NodeId> thisSide = new ArrayList<>(new Split(picture.census(), judgement.victims()).reachable());
            thisSide.remove(self);
            thisSide.add(self);
            downSelf(nowNanos, Decision.Ground.LOST, thisSide, outputs);
        }
        return advance(nowNanos, outputs);
    }

    /** The machine was suspended, and {@code nowNanos} does not count that time: nobody knows how old this node's lease is. */
    public List<DowningOutput> onMachineSuspended(long nowNanos) {
        holder.dropLease(nowNanos);
        renewals.requestImmediateRenewal();
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Whether this machine has decided to down somebody who is a member and not missing, so that it is not the one who decides: as in a
     * dry run.
     */
    public boolean hasObsoleteDecision() {
        boolean hasDecided = hasDownedSelf || !decisions.decidedVictims().isEmpty();
        return hasDecided
                && judgement.verdict() == Verdict.KEEP_ALL
                && deadMembers.findDeadMembers(picture.census()).isEmpty();
    }

    /** One that has decided nothing yet, to take the place of this one; the members go on hearing it. */
    public DowningStateMachine createReplacement(long nowNanos) {
        DowningStateMachine next = new DowningStateMachine(self, settings, nowNanos, disabledRules);
        next.renewalNumber = renewalNumber;
        return next;
    }

    private void sendRenewal(long nowNanos, List<DowningOutput> outputs) {
        renewalNumber++;
        SortedMap<NodeId, Claim.Kind> kinds = claimTracker.claims();
        List<Claim> claims = new ArrayList<>();
        kinds.forEach((node, kind) -> claims.add(new Claim(node, kind)));
        LeaseMessage.Renew renewal = new LeaseMessage.Renew(
                renewalNumber, claims, recordedVoters.record().revision());
        grantor.setOwnClaims(renewal, kinds);
        SortedSet<NodeId> living = picture.census().present();
        living.removeIf(node -> !node.equals(self) && deadMembers.isDead(node));
        renewals.send(nowNanos, renewal, living, outputs);
        holder.onRenewalSent(nowNanos, renewalNumber);
    }

    private void onVote(long nowNanos, NodeId from, LeaseMessage.Vote vote) {
        claimTracker.onVote(nowNanos, from, vote);
        boolean isBarred = recordedVoters.hasRecord() && grantor.hasAcceptedClaimOn(from);
        boolean isRecordCurrent =
                vote.recordRevision() <= recordedVoters.record().revision();
        if (vote.grant() == LeaseMessage.Grant.GRANTED && !isBarred && isRecordCurrent) {
            holder.onGrant(nowNanos, vote.number(), from);
        }
    }

    private boolean applyRecord(long nowNanos, ClusterRecord next, List<DowningOutput> outputs) {
        if (!recordedVoters.updateIfNewer(next)) {
            return false;
        }
        grantor.onVotersChanged(nowNanos);
        renewals.requestImmediateRenewal();
        judgement = Judgement.of(picture, recordUpdater.effectiveStrategy(picture.census()));
        SortedSet<NodeId> evicted = picture.census().staying();
        evicted.retainAll(next.out());
        if (evicted.remove(self)) {
            downSelfAsLost(nowNanos, outputs);
        }
        decisions.inheritVictims(evicted);
        return true;
    }

    private void downSelfAsLost(long nowNanos, List<DowningOutput> outputs) {
        if (!hasDownedSelf) {
            downSelf(nowNanos, Decision.Ground.LOST, List.of(self), outputs);
        }
    }

    private List<DowningOutput> advance(long nowNanos, List<DowningOutput> outputs) {
        if (hasDownedSelf || !picture.census().isIn(self)) {
            holder.dropLease(nowNanos);
        } else {
            candidates.update(nowNanos, picture);
            decisions.probeSuspectedMembers(nowNanos, picture.census(), suspected, outputs);
            decisions.reportDownedMembersAsFenced(picture.census(), outputs);
            SortedSet<NodeId> dead = deadMembers.findDeadMembers(picture.census());
            if (holder.excludeDeadMembers(
                    nowNanos, dead, Split.without(picture.census().present(), dead))) {
                grantor.onVotersChanged(nowNanos);
            }
            decisions.withdrawObsoleteDecisions(picture.census(), judgement);
            updateClaims(nowNanos);
            if (renewals.isDue(nowNanos)) {
                sendRenewal(nowNanos, outputs);
            }
            renewals.sendDeferredIfNoQuorum(nowNanos, outputs);
            recordUpdater.evictClaimedMembersIfTied(nowNanos, picture.census(), claimTracker, decisions, outputs);
            if (recordedVoters.hasNoVotersLeft(picture.census())) {
                holder.dropLease(nowNanos); // others may form the next cluster as soon as nobody is recorded
            }
            recordUpdater.syncRecord(nowNanos, picture.census(), holder.hasLease(nowNanos), outputs);
            decideReadyClaims(nowNanos, outputs);
            decisions.executeAcknowledgedDecisions(nowNanos, outputs);
            reportLeaseTransition(nowNanos, outputs);
            holder.findSelfDowningReason(nowNanos, judgement)
                    .ifPresent(ground -> downSelf(nowNanos, ground, List.of(self), outputs));
            externalLease.tick(nowNanos, !judgement.victims().isEmpty(), outputs);
        }
        if (holder.expiryNanos() != publishedExpiryNanos) {
            publishedExpiryNanos = holder.expiryNanos();
            outputs.add(new DowningOutput.LeaseExpiryChanged(publishedExpiryNanos));
        }
        return outputs;
    }

    /** Tells once that this node may act, and once that it may not. An exiting node has handed over everything, and needs no lease. */
    private void reportLeaseTransition(long nowNanos, List<DowningOutput> outputs) {
        boolean hasLease = holder.hasLease(nowNanos);
        if (hasLease && !hadLease) {
            outputs.add(new DowningOutput.LeaseAcquired());
        } else if (hadLease && !hasLease && picture.census().possible().contains(self)) {
            outputs.add(new DowningOutput.LeaseLost(
                    holder.membersWithoutGrant(picture.census().present())));
        }
        hadLease = hasLease;
    }

    private void updateClaims(long nowNanos) {
        if (claimTracker.replaceClaims(
                candidates.computeClaims(nowNanos, picture, judgement, decisions, recordUpdater.evicted()),
                renewalNumber + 1)) {
            renewals.requestImmediateRenewal();
        }
    }

    private void decideReadyClaims(long nowNanos, List<DowningOutput> outputs) {
        List<NodeId> dead = decisions.findDeadReadyToDown(nowNanos);
        List<NodeId> unreachable = decisions.findUnreachableReadyToDown(nowNanos);
        announceDecision(nowNanos, Decision.Ground.CRASH, dead, outputs);
        announceDecision(nowNanos, Decision.Ground.SPLIT, unreachable, outputs);
    }

    /** The victims can act no more. A quorum has to know that before Pekko does. */
    private void announceDecision(
            long nowNanos, Decision.Ground ground, List<NodeId> victims, List<DowningOutput> outputs) {
        if (victims.isEmpty()
                || !externalLease.checkOrAcquire(nowNanos, picture.census(), judgement.victims(), outputs)) {
            return;
        }
        List<NodeId> ordered = candidates.orderVictims(nowNanos, victims);
        decisions.add(new Decision(
                self, ground, ordered, recordUpdater.effectiveStrategy(picture.census()), judgement, picture));
        updateClaims(nowNanos);
        sendRenewal(nowNanos, outputs);
    }

    /** This node ends, and names the others on its side that end, too. */
    private void downSelf(long nowNanos, Decision.Ground ground, List<NodeId> thisSide, List<DowningOutput> outputs) {
        hasDownedSelf = true;
        holder.dropLease(nowNanos);
        outputs.add(new DowningOutput.Down(new Decision(
                self, ground, thisSide, recordUpdater.effectiveStrategy(picture.census()), judgement, picture)));
    }

    private void pruneRemovedMembers() {
        SortedSet<NodeId> members = new TreeSet<>();
        picture.census().voters().forEach(voter -> members.add(voter.node()));
        decisions.retainMembers(members);
        grantor.retainMembers(members);
        deadMembers.retainMembers(members);
        claimTracker.retainMembers(members);
        recordUpdater.retainMembers(members);
    }

    /** Whether this node may act. */
    public boolean hasLease(long nowNanos) {
        return holder.hasLease(nowNanos);
    }
}
