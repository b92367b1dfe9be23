package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Verdict;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.exit.ExitHints;
import dev.muster.membership.nodelease.ClusterSize;
import dev.muster.membership.nodelease.LeaseGrantor;
import dev.muster.membership.nodelease.LeaseHolder;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeasePolls;
import dev.muster.membership.nodelease.RenewalScheduler;
import dev.muster.membership.nodelease.Standings;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordUpdater;
import dev.muster.membership.record.NoStoreAccessException;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The state machine that maintains this node's lease and decides which members to down. Each input method returns the
 * outputs to perform. Not thread safe; {@link DowningActor} owns it.
 *
 * <p>Each node holds a <i>lease</i> from a quorum of the members, and does no work for an entity without one. To down a
 * member, a node first sends a <i>claim</i> on it. A voter that accepts the claim grants that member no more leases and
 * reports how long its last grant may remain valid. Once the grants of a quorum have expired, the member is
 * <i>fenced</i>: it can no longer act. The node announces this, and downs the member when a quorum has acknowledged the
 * announcement. No removal margin is needed afterward.
 *
 * <pre>{@code
 * unreachable for stable-after, and this side survives --> UNREACHABLE --.
 *                                                                        | the grants of a
 * a hint of an exit, and no renewal for a lease period --> DEAD ---------| quorum have
 *                                                                        | expired
 * supervisor or file lock reports the exit --------------> EXIT_REPORTED |
 *                                                                        v
 *            removed by Pekko <-- downed <-- a quorum acknowledges -- FENCED
 * }</pre>
 *
 * <p>{@link LeaseHolder}, {@link RenewalScheduler} and {@link LeasePolls} obtain this node's lease, and {@link LeaseGrantor} votes on the
 * renewals of other nodes. {@link DowningReason} lists why a member is claimed, {@link ClaimTracker} collects the
 * votes on those claims, and {@link DowningDecisions} downs the members. {@link RecordedVoters} and
 * {@link ClusterRecordUpdater} handle the cluster record in the store, which breaks ties and lets the survivors of a
 * dead majority continue. {@link RecordConfirmation} tracks for how long no other cluster can have replaced this one.
 *
 * <p>{@link Standings} keeps members out of all quorums until they have finished starting.
 *
 * <p>Only proof that a process has exited, kept by {@link DeadMemberTracker}, skips the wait for its lease. Facts about
 * its address are mere {@link ExitHints}.
 *
 * <p>The safety argument is in docs/internals/split-brain.md. In short, both a lease and a claim need a quorum, any two
 * quorums share a voter, and that voter grants no lease after it has accepted the claim.
 */
@Pure
public final class DowningStateMachine {
    private final NodeId self;
    private final DowningSettings settings;
    private final PlantedFaults faults;
    private final Standings standings;
    private final LeaseHolder holder;
    private final RenewalScheduler renewals;
    private final LeasePolls polls;
    private final DeadMemberTracker deadMembers;
    private final ExitHints exitHints;
    private final RecordConfirmation confirmation;
    private final LeaseGrantor grantor;
    private final DowningCandidates candidates;
    private final LeaselessMembers leaseless;
    private final ClaimTracker claimTracker = new ClaimTracker();
    private final ExternalLease externalLease;
    private final RecordedVoters recordedVoters;
    private final ClusterRecordUpdater recordUpdater;
    private final DowningDecisions decisions;

    private Picture picture = Picture.EMPTY;
    private Standing announcedStanding = Standing.STARTING;
    private Judgement judgement;
    private SortedSet<NodeId> suspected = Collections.emptySortedSet();
    private SortedSet<NodeId> overdue = Collections.emptySortedSet();
    private long renewalNumber;
    private long publishedExpiryNanos;
    private boolean hadLease;
    private boolean hasDownedSelf;
    private boolean isTransportOverloaded;

    /** Creates the state machine of a node that has just started and is not a member yet. */
    public DowningStateMachine(NodeId self, DowningSettings settings, long nowNanos, PlantedFaults faults) {
        this(self, settings, nowNanos, faults, new Standings(self, settings.strategy(), faults));
    }

    private DowningStateMachine(
            NodeId self, DowningSettings settings, long nowNanos, PlantedFaults faults, Standings standings) {
        this.self = self;
        this.standings = standings;
        this.settings = settings;
        this.faults = faults;
        this.deadMembers = new DeadMemberTracker(settings.renewInterval().toNanos());
        this.recordedVoters = new RecordedVoters(self, faults);
        this.exitHints = new ExitHints(settings);
        this.confirmation = new RecordConfirmation(nowNanos);
        this.recordUpdater = new ClusterRecordUpdater(self, recordedVoters, confirmation, settings, faults, nowNanos);
        this.holder = new LeaseHolder(self, settings, deadMembers, recordedVoters, recordUpdater, faults, nowNanos);
        this.grantor = new LeaseGrantor(
                self, deadMembers, exitHints, recordedVoters, confirmation, settings, faults, nowNanos);
        this.polls = new LeasePolls(
                self, settings, holder, grantor, recordedVoters, confirmation, deadMembers, faults, nowNanos);
        this.renewals = new RenewalScheduler(self, settings, holder, polls, nowNanos);
        this.candidates = new DowningCandidates(self, settings, faults, nowNanos);
        this.leaseless = new LeaselessMembers(settings.lease().toNanos());
        this.externalLease = new ExternalLease(settings.strategy());
        this.decisions = new DowningDecisions(self, deadMembers, claimTracker, holder.jointQuorum(), grantor, faults);
        this.judgement = Judgement.of(picture, settings.strategy());
        this.publishedExpiryNanos = nowNanos;
        this.renewalNumber = LeasePolls.numberBase(self);
    }

    /**
     * Runs the work that is due. Call this several times per renewal interval, which is a sixth of the lease period.
     */
    public List<DowningOutput> tick(long nowNanos) {
        return advance(nowNanos, new ArrayList<>());
    }

    /** Updates this node's view of the cluster. Call this for every change, in order. */
    public List<DowningOutput> onViewChanged(long nowNanos, Picture next) {
        standings.onViewChanged(next);
        return advance(nowNanos, updatePicture(nowNanos));
    }

    /** Lets this node become a voter, and so obtain a lease. Only a node with {@link Standing#STARTING_ROLE} waits. */
    public List<DowningOutput> onStartFinished(long nowNanos) {
        standings.onStartFinished();
        return advance(nowNanos, updatePicture(nowNanos));
    }

    private List<DowningOutput> updatePicture(long nowNanos) {
        List<DowningOutput> outputs = new ArrayList<>();
        Picture previous = picture;
        Picture next = standings.picture();
        picture = next;

        recordedVoters.onViewChanged(next.census());
        judgement = Judgement.of(next, recordUpdater.effectiveStrategy());
        suspected = next.doubted();
        holder.onViewChanged(nowNanos, next.census());
        polls.onViewChanged(next.census(), suspected);
        exitHints.onViewChanged(nowNanos, next);
        grantor.onViewChanged(nowNanos, previous, next);
        if (!previous.census().present().equals(next.census().present()) || standings.own() != announcedStanding) {
            renewals.requestImmediateRenewal();
        }
        for (Voter voter : previous.census().voters()) {
            if (next.census().find(voter.node()).isEmpty()) {
                decisions.onMemberRemoved(nowNanos, voter, outputs);
                if (standings.own() == Standing.STARTED) {
                    renewals.requestGrantsOfAll();
                }
            }
        }
        pruneRemovedMembers();
        holder.updateLease(nowNanos);
        return outputs;
    }

    /**
     * Handles the cluster record that the store returned for a read or a write.
     *
     * <p>If the record belongs to another cluster of the same name and this cluster was recorded before, this cluster
     * has been replaced and the node downs itself. If this cluster was never recorded, because nodes without a store
     * formed it, it takes over the record after a {@link RecordChallenge}.
     */
    public List<DowningOutput> onStoreReply(long nowNanos, ClusterRecord storedRecord) {
        List<DowningOutput> outputs = new ArrayList<>();
        boolean isOwnCluster = recordUpdater.belongsToThisCluster(storedRecord, picture.census());
        if (!isOwnCluster && recordedVoters.isEarlierRevision(storedRecord)) {
            recordUpdater.onRequestFailed(false); // The reply was delayed while all voters were replaced.
        } else if (!isOwnCluster && !recordedVoters.record().voters().isEmpty()) {
            downSelfAsLost(nowNanos, outputs);
        } else if (!isOwnCluster) {
            if (recordUpdater.onOtherRecord(nowNanos, storedRecord)) {
                applyRecord(nowNanos, storedRecord.without(), outputs);
            }
        } else {
            // Every node without a lease reads the record, so in a large cluster only its writer sends it to all.
            boolean isSender = !isLarge() || recordedVoters.isWriting(storedRecord.revision());
            recordUpdater.onOwnRecord(storedRecord);
            if (applyRecord(nowNanos, storedRecord, outputs) && isSender) {
                picture.census().present().stream()
                        .filter(node -> !node.equals(self))
                        .forEach(node -> sendRecord(node, outputs));
            }
            holder.updateLease(nowNanos);
        }
        return advance(nowNanos, outputs);
    }

    /**
     * Handles a store request that failed or timed out. If it was a write, it may have been applied, or may still be
     * applied later.
     */
    public List<DowningOutput> onStoreFailure(long nowNanos) {
        recordUpdater.onRequestFailed(true);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Handles a store request that failed with a {@link NoStoreAccessException}. */
    public List<DowningOutput> onNoStoreAccess(long nowNanos) {
        recordUpdater.onRequestFailed(false);
        return advance(nowNanos, new ArrayList<>());
    }

    /** Notes a sign of life of another cluster in the record. Call this before passing on that record. */
    void onOtherClusterActive() {
        recordUpdater.onOtherClusterActive();
    }

    /** Replaces the set of other nodes that advertise that they have no lease. */
    public void setLeaselessPeers(Set<NodeId> peers) {
        leaseless.setAdvertised(faults.disables(DowningRule.LEASELESS_MEMBERS_GO) ? Set.of() : peers);
    }

    /** Sets whether Artery's threads run late, which delays the failure detector but not the leases. */
    void setTransportOverloaded(boolean isOverloaded) {
        isTransportOverloaded = isOverloaded;
    }

    /** Returns whether the current view calls for downing any member. */
    boolean hasVictims() {
        return !judgement.victims().isEmpty();
    }

    /** Notes that this node hosts actors that do not check the lease, so that it stops within their removal margin. */
    public void onUnleasedActorsStarted() {
        holder.onUnleasedActorsStarted();
    }

    /**
     * Handles a message from another node. Messages from nodes that are down or are not members are ignored.
     *
     * <p>Both the message rate and the cost of counting a quorum grow with the cluster. In a large cluster, a renewal
     * or a vote is therefore stored and answered immediately, but quorums are counted only at the next {@link #tick}.
     * That can delay a lease or a decision, as a slow network does, but never extends a lease, which runs from the time
     * at which its renewal was sent.
     */
    public List<DowningOutput> receive(long nowNanos, NodeId from, LeaseMessage message) {
        List<DowningOutput> outputs = new ArrayList<>();
        if (picture.census().isIn(from)) {
            // A vote with a higher number answers another node at this address.
            boolean isMisdirected = message instanceof LeaseMessage.Vote && message.number() > renewalNumber;
            if (!isMisdirected && standings.onMessage(from, message)) {
                outputs.addAll(updatePicture(nowNanos));
            }
            if (message instanceof LeaseMessage.Renew renewal) {
                grantor.onRenewal(nowNanos, from, renewal, decisions.inheritedVictims(), new Sink(outputs));
                sendRecordIfNewer(from, renewal.recordRevision(), outputs);
            } else if (message instanceof LeaseMessage.Poll poll) {
                polls.onPoll(nowNanos, from, poll, new Sink(outputs));
                sendRecordIfNewer(from, poll.recordRevision(), outputs);
            } else if (message instanceof LeaseMessage.Ballot ballot) {
                polls.onBallot(nowNanos, from, ballot);
                sendRecordIfNewer(from, ballot.recordRevision(), outputs);
            } else if (message instanceof LeaseMessage.Vote vote) {
                if (!isMisdirected) {
                    onVote(nowNanos, from, vote);
                }
            } else if (message instanceof LeaseMessage.RecordUpdate update) {
                applyRecord(nowNanos, update.record(), outputs);
            } else {
                throw new AssertionError("unhandled " + message);
            }
        }
        boolean canWaitForTick = isLarge() && !renewals.isDue(nowNanos) && holder.expiryNanos() == publishedExpiryNanos;
        assert !canWaitForTick || isLeaseSound(nowNanos) : "an unsound lease in " + this;
        return canWaitForTick ? outputs : advance(nowNanos, outputs);
    }

    /** Handles the result of a {@link DowningOutput.ProbePort}. */
    public List<DowningOutput> onPortProbed(long nowNanos, NodeId node, PortStatus portStatus) {
        boolean provesExit = portStatus == PortStatus.REFUSED_DIRECTLY
                || (portStatus == PortStatus.REFUSED && faults.disables(DowningRule.REFUSAL_IS_NO_PROOF))
                || (portStatus == PortStatus.INCONCLUSIVE && faults.disables(DowningRule.SILENCE_IS_NO_PROOF));
        deadMembers.onProbeResult(nowNanos, node, provesExit ? PortStatus.REFUSED_DIRECTLY : portStatus);
        if (portStatus == PortStatus.REFUSED) {
            exitHints.add(nowNanos, node);
        }
        List<DowningOutput> outputs = new ArrayList<>();
        if (provesExit) {
            grantor.onDeathConfirmed(nowNanos, node, decisions.inheritedVictims(), new Sink(outputs));
        }
        return advance(nowNanos, outputs);
    }

    /**
     * Handles the closing of a liveness connection to {@code node}. This proves nothing, but it is the earliest sign of
     * a process exit, so it counts as a hint and triggers a probe.
     */
    public List<DowningOutput> onConnectionClosed(long nowNanos, NodeId node) {
        deadMembers.onConnectionClosed(nowNanos, node);
        exitHints.add(nowNanos, node);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Returns the members to which this node should keep a liveness connection. Only the first few members in the
     * downing order need to detect exits that quickly, so the set is empty on all other nodes. Exiting members are
     * omitted because their exit is expected.
     */
    public SortedSet<NodeId> livenessConnectionTargets() {
        if (!candidates.isFirstResponder(picture.census())) {
            return Collections.emptySortedSet();
        }
        SortedSet<NodeId> targets = RecordedVoters.notExiting(picture.census());
        targets.remove(self);
        return targets;
    }

    /**
     * Handles a report, from a supervisor or a file lock, that the process of {@code node} has exited. The report is
     * trusted without a check, so the caller must be certain.
     */
    public List<DowningOutput> onProcessExitReported(long nowNanos, NodeId node) {
        deadMembers.markExitReported(node);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Handles the notice that a member has quarantined this node, as Pekko does with every node that it has removed.
     * That member will never accept messages from this node again.
     */
    public List<DowningOutput> onQuarantined(long nowNanos, NodeId quarantiningMember) {
        holder.jointQuorum().onQuarantinedBy(quarantiningMember);
        return advance(nowNanos, new ArrayList<>());
    }

    public List<DowningOutput> onExternalLeaseAcquired(long nowNanos) {
        externalLease.onAcquired(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Handles a failure to acquire the external lease, whether another node holds it or the request failed. This whole
     * side is downed.
     */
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

    /**
     * Drops the lease after the machine was suspended. The monotonic clock did not advance during the suspension, so
     * the age of the lease is unknown.
     */
    public List<DowningOutput> onMachineSuspended(long nowNanos) {
        holder.dropLease(nowNanos);
        candidates.onLate(nowNanos);
        deadMembers.forgetOutlived();
        recordUpdater.onMachineSuspended(nowNanos);
        renewals.requestImmediateRenewal();
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Returns whether this state machine has decided to down a member although all members are now reachable and alive.
     * This happens in a dry run, where decisions are not carried out.
     */
    public boolean hasObsoleteDecision(long nowNanos) {
        boolean hasDecided = hasDownedSelf || !decisions.decidedVictims().isEmpty();
        return hasDecided
                && judgement.verdict() == Verdict.KEEP_ALL
                && overdue.isEmpty()
                && exitHints.findPresumedDead(nowNanos).isEmpty()
                && deadMembers.findDeadMembers(picture.census()).isEmpty();
    }

    /**
     * Creates a state machine with no decisions to replace this one in a dry run. It continues the renewal numbers so
     * that other members do not discard its renewals as stale.
     */
    public DowningStateMachine createReplacement(long nowNanos) {
        DowningStateMachine next = new DowningStateMachine(self, settings, nowNanos, faults, standings);
        next.renewalNumber = renewalNumber;
        return next;
    }

    private void sendRenewal(long nowNanos, List<DowningOutput> outputs) {
        renewalNumber++;
        SortedMap<NodeId, Claim.Kind> kinds = claimTracker.claims();
        List<Claim> claims = new ArrayList<>();
        kinds.forEach((node, kind) -> claims.add(new Claim(node, kind)));
        LeaseMessage.Renew renewal = new LeaseMessage.Renew(
                renewalNumber, claims, recordedVoters.record().revision(), standings.own());
        announcedStanding = standings.own();
        standings.onRenewalSent(renewalNumber);
        grantor.setOwnClaims(renewal, kinds);
        SortedSet<NodeId> living = picture.census().present();
        living.removeIf(node -> !node.equals(self) && deadMembers.isDead(node));
        if (!claims.isEmpty() && polls.isActive() && holder.hasLease(nowNanos) && standings.own() == Standing.VOTER) {
            living.removeAll(findVotersWithoutNews(living));
        }
        if (renewals.send(nowNanos, renewal, living, new Sink(outputs))) {
            holder.onRenewalSent(nowNanos, renewalNumber);
            if (recordedVoters.hasRecord()) {
                confirmation.onRenewalSent(nowNanos, renewalNumber);
            }
        }
    }

    /**
     * Returns the voters that have accepted the current claims, if they are a quorum. Otherwise, an eviction may need the
     * proofs that their later votes carry.
     */
    private SortedSet<NodeId> findVotersWithoutNews(SortedSet<NodeId> living) {
        SortedSet<NodeId> voters = Split.without(claimTracker.upToDateVoters(living), grantor.fencedMembers());
        voters.removeAll(claimTracker.claims().keySet());
        voters.add(self);
        return holder.jointQuorum().isQuorum(voters) ? voters : Collections.emptySortedSet();
    }

    private void onVote(long nowNanos, NodeId from, LeaseMessage.Vote vote) {
        renewals.onVote(from, vote);
        polls.onVote(from);

        recordUpdater.onVote(vote.number(), vote.confirmedNanos());
        claimTracker.onVote(nowNanos, from, vote);
        boolean isBarred = recordedVoters.hasRecord() && grantor.hasAcceptedClaimOn(from);
        boolean isRecordCurrent =
                vote.recordRevision() <= recordedVoters.record().revision();
        boolean isGranted = vote.grant() == LeaseMessage.Grant.GRANTED && !isBarred && isRecordCurrent;
        holder.onVote(nowNanos, vote.number(), from, isGranted);
        if (isGranted) {
            holder.onGrant(vote.number(), from);
        }
    }

    private void sendRecordIfNewer(NodeId to, long reportedRevision, List<DowningOutput> outputs) {
        if (reportedRevision < recordedVoters.record().revision()) {
            sendRecord(to, outputs);
        }
    }

    private boolean isLarge() {
        return ClusterSize.isLarge(picture.census().voters().size(), faults);
    }

    private void sendRecord(NodeId to, List<DowningOutput> outputs) {
        outputs.add(new DowningOutput.Send(to, new LeaseMessage.RecordUpdate(recordedVoters.record())));
    }

    private boolean applyRecord(long nowNanos, ClusterRecord next, List<DowningOutput> outputs) {
        boolean mayHideGrants = recordedVoters.mayHideGrants(next);
        if (!recordedVoters.updateIfNewer(next)) {
            return false;
        }
        if (mayHideGrants) {
            grantor.onVotersChanged(nowNanos);
            decisions.onRecordChanged();
        }
        renewals.requestImmediateRenewal();
        judgement = Judgement.of(picture, recordUpdater.effectiveStrategy());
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
        holder.countGrants(nowNanos);
        candidates.onRunning(nowNanos);
        if (holder.countLateVotes(nowNanos)) {
            candidates.onLate(nowNanos);
        }
        if (hasDownedSelf || !picture.census().isIn(self)) {
            holder.dropLease(nowNanos);
        } else {
            candidates.update(nowNanos, picture);
            candidates.setDoubtsTransport(nowNanos, doubtsTransport(nowNanos));
            decisions.probeSuspectedMembers(nowNanos, picture.census(), suspected, outputs);
            decisions.reportDownedMembersAsFenced(picture.census(), outputs);
            SortedSet<NodeId> dead = deadMembers.findDeadMembers(picture.census());
            if (holder.excludeDeadMembers(nowNanos, dead, picture.census())) {
                grantor.onVotersChanged(nowNanos);
            }
            trackOutlivedMembers(nowNanos);
            deadMembers
                    .startProbes(nowNanos, isLarge(), holder.hasLease(nowNanos))
                    .forEach(node -> outputs.add(new DowningOutput.ProbePort(node)));
            inheritVanishedMembers();
            overdue = leaseless.findOverdue(nowNanos, holder.hasLease(nowNanos), picture.census(), recordedVoters);
            SortedSet<NodeId> unwanted = new TreeSet<>(overdue);
            unwanted.addAll(exitHints.findPresumedDead(nowNanos));
            decisions.withdrawObsoleteDecisions(picture.census(), judgement, unwanted);
            boolean mayChangeClaims = renewals.mayChangeClaims(nowNanos);
            if (mayChangeClaims) {
                updateClaims(nowNanos);
            }
            if (renewals.isDue(nowNanos)) {
                sendRenewal(nowNanos, outputs);
            }
            renewals.sendDeferredIfNoQuorum(nowNanos, new Sink(outputs));
            polls.tick(nowNanos, new Sink(outputs));
            evictClaimedMembersIfNoQuorum(nowNanos, outputs);
            // Another cluster may form as soon as the record has no voters.
            if (recordedVoters.hasNoVotersLeft(picture.census()) || recordUpdater.isBlockedByOtherCluster()) {
                holder.dropLease(nowNanos);
            }
            // A node that is about to down itself must not write, because its view may lack a decision to down a
            // member.
            if (holder.hasLease(nowNanos) || !holder.jointQuorum().isQuorumImpossible()) {
                recordUpdater.syncRecord(nowNanos, picture.census(), holder.hasLease(nowNanos), new Sink(outputs));
            }
            if (mayChangeClaims) {
                decideReadyClaims(nowNanos, outputs);
            }
            decisions.executeAcknowledgedDecisions(nowNanos, outputs);
            reportLeaseTransition(nowNanos, outputs);
            holder.findSelfDowningReason(nowNanos, judgement, isWaitingForStore())
                    .ifPresent(ground -> downSelf(nowNanos, ground, List.of(self), outputs));
            externalLease.tick(nowNanos, !judgement.victims().isEmpty(), outputs);
            assert areClaimsConsistent() : "inconsistent claims in " + this;
        }
        if (holder.expiryNanos() != publishedExpiryNanos) {
            publishedExpiryNanos = holder.expiryNanos();
            outputs.add(new DowningOutput.LeaseExpiryChanged(publishedExpiryNanos));
        }
        assert isLeaseSound(nowNanos) : "an unsound lease in " + this;
        assert !hasLease(nowNanos) || !recordUpdater.isBlockedByOtherCluster()
                : "a lease beside a recorded cluster in " + this;
        return outputs;
    }

    /** Returns whether a member that is unreachable through an overloaded transport still renews its lease. */
    private boolean doubtsTransport(long nowNanos) {
        return isTransportOverloaded
                && judgement.victims().stream()
                        .anyMatch(node -> !exitHints.isSilent(nowNanos, node)
                                && !claimTracker.claims().containsKey(node)
                                && !picture.isHeard(node));
    }

    /** A lease lasts at most one period, and ends when the node downs itself. */
    private boolean isLeaseSound(long nowNanos) {
        return !(hasLease(nowNanos) && hasDownedSelf)
                && holder.expiryNanos() - nowNanos <= settings.lease().toNanos();
    }

    /** A node never claims itself, is bound by its own claims as a voter, and announces every decision. */
    private boolean areClaimsConsistent() {
        SortedMap<NodeId, Claim.Kind> claims = claimTracker.claims();
        return !claims.containsKey(self)
                && claims.keySet().stream().allMatch(grantor::hasAcceptedClaimOn)
                && (claims.size() == LeaseMessage.MAX_NODES
                        || decisions.decidedVictims().stream().allMatch(node -> claims.get(node) == Claim.Kind.FENCED));
    }

    @Override
    public String toString() {
        return "downing of " + self + ": claims " + claimTracker.claims() + ", " + recordedVoters.record() + ", "
                + picture;
    }

    /**
     * Downs unreachable members that are still leaving here, although the record shows that they have exited. If they
     * were the majority, nothing else would remove them, and no node could join again.
     */
    private void inheritVanishedMembers() {
        for (Accusation accusation : picture.accusations()) {
            NodeId node = accusation.accused();
            if (accusation.accuser().equals(self)
                    && recordedVoters.formerMembers().contains(node)
                    && picture.census().possible().contains(node)) {
                decisions.inheritVictims(List.of(node));
            }
        }
    }

    /**
     * Returns whether the store is unavailable and its return may give this node a lease. That is not so on the losing
     * side of a partition, unless the other side is proven dead.
     */
    private boolean isWaitingForStore() {
        return recordUpdater.isStoreFailing()
                && (!judgement.isLost() || !deadMembers.outlived().isEmpty());
    }

    /**
     * Collects the proof that a minority needs in order to continue, which is possible only while the lease lasts. The
     * failure detector can take longer than that to suspect a member, so once a third of the lease has passed without a
     * successful renewal, the members that have not voted are probed. A polled lease is one interval older when it arrives.
     */
    private void trackOutlivedMembers(long nowNanos) {
        if (!recordedVoters.hasRecord()) {
            return;
        }
        boolean hasLease = holder.hasLease(nowNanos);
        deadMembers.updateOutlived(hasLease || faults.disables(DowningRule.LEASE_OUTLIVES_THE_DEAD));
        long usualRemainingNanos = settings.lease().toNanos() * (polls.isActive() ? 3 : 4) / 6;
        if (hasLease && holder.expiryNanos() - nowNanos < usualRemainingNanos) {
            SortedSet<NodeId> silent =
                    holder.membersWithoutGrant(picture.census().present());
            silent.addAll(picture.census().down());
            silent.remove(self);
            silent.forEach(node -> deadMembers.requestProbe(nowNanos, node));
        }
    }

    /**
     * Emits one output when this node gains a lease and one when it loses it. The loss is not reported for an exiting
     * node, which has handed off its work and needs no lease.
     */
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
        SortedMap<NodeId, Claim.Kind> claims = candidates.computeClaims(
                nowNanos,
                picture.census(),
                judgement,
                reason -> findMembers(nowNanos, reason),
                grantor::hasAcceptedClaim);
        if (claimTracker.replaceClaims(claims, renewalNumber + 1)) {
            renewals.requestImmediateRenewal();
        }
    }

    private Collection<NodeId> findMembers(long nowNanos, DowningReason reason) {
        Census census = picture.census();
        return switch (reason) {
            case DECIDED -> decisions.decidedVictims();
            case EXIT_REPORTED -> otherMembers(deadMembers.findDeadMembers(census), deadMembers::isExitReported);
            case PORT_REFUSED ->
                otherMembers(deadMembers.findDeadMembers(census), node -> !deadMembers.isExitReported(node));
            case UNREACHABLE ->
                candidates.isStable(nowNanos) && !candidates.isWaitingForTransport(nowNanos)
                        ? judgement.victims()
                        : List.of();
            case EVICTED_ON_A_HINT ->
                otherMembers(
                        exitHints.findPresumedDead(nowNanos),
                        node -> recordUpdater.evicted().contains(node));
            case INHERITED ->
                decisions.inheritedVictims().stream().filter(census::isIn).toList();
            case LEASELESS -> overdue;
            case PRESUMED_DEAD -> otherMembers(exitHints.findPresumedDead(nowNanos), node -> true);
            case EVICTED -> recordUpdater.evicted();
        };
    }

    private Set<NodeId> otherMembers(Set<NodeId> nodes, Predicate<NodeId> filter) {
        nodes.removeIf(node -> node.equals(self) || !picture.census().isIn(node) || !filter.test(node));
        return nodes;
    }

    /** Turns to the store if the members that this node has not claimed are no quorum without an eviction. */
    private void evictClaimedMembersIfNoQuorum(long nowNanos, List<DowningOutput> outputs) {
        SortedSet<NodeId> claimed = new TreeSet<>(claimTracker.claims().keySet());
        if (claimed.isEmpty() || !recordedVoters.hasRecord()) {
            return;
        }
        SortedSet<NodeId> survivors = Split.without(picture.census().present(), claimed);
        if (decisions.needsEviction(survivors)) {
            SortedSet<NodeId> agreeing = claimTracker.votersAcceptingAllClaims(survivors);
            agreeing.add(self);
            recordUpdater.evict(nowNanos, picture.census(), claimed, agreeing, this::hasOutlived, new Sink(outputs));
        }
    }

    private boolean hasOutlived(NodeId voter, SortedSet<NodeId> members) {
        return voter.equals(self)
                ? deadMembers.outlived().containsAll(members)
                : claimTracker.hasOutlived(voter, members);
    }

    private void decideReadyClaims(long nowNanos, List<DowningOutput> outputs) {
        List<NodeId> dead = decisions.findDeadReadyToDown(nowNanos);
        // An evicted member stays claimed when it is down. A decision that included it would be withdrawn at once.
        List<NodeId> unreachable = decisions.findUnreachableReadyToDown(nowNanos).stream()
                .filter(picture.census()::isIn)
                .toList();
        announceDecision(nowNanos, Decision.Ground.CRASH, dead, outputs);
        announceDecision(nowNanos, Decision.Ground.SPLIT, unreachable, outputs);
    }

    /**
     * Records a decision to down members that can no longer act, and announces it in a renewal. A quorum must
     * acknowledge the decision before it is passed to Pekko.
     */
    private void announceDecision(
            long nowNanos, Decision.Ground ground, List<NodeId> victims, List<DowningOutput> outputs) {
        if (victims.isEmpty()
                || !externalLease.checkOrAcquire(nowNanos, picture.census(), judgement.victims(), outputs)) {
            return;
        }
        List<NodeId> ordered = candidates.orderVictims(nowNanos, victims);
        decisions.add(new Decision(self, ground, ordered, recordUpdater.effectiveStrategy(), judgement, picture));
        updateClaims(nowNanos);
        sendRenewal(nowNanos, outputs);
    }

    /** Downs this node, along with any other members in {@code thisSide}. */
    private void downSelf(long nowNanos, Decision.Ground ground, List<NodeId> thisSide, List<DowningOutput> outputs) {
        hasDownedSelf = true;
        holder.dropLease(nowNanos);
        outputs.add(new DowningOutput.Down(
                new Decision(self, ground, thisSide, recordUpdater.effectiveStrategy(), judgement, picture)));
    }

    private void pruneRemovedMembers() {
        SortedSet<NodeId> members = new TreeSet<>();
        picture.census().voters().forEach(voter -> members.add(voter.node()));
        decisions.retainMembers(members);
        grantor.retainMembers(members);
        deadMembers.retainMembers(members);
        exitHints.retainMembers(members);
        claimTracker.retainMembers(members);
        recordUpdater.retainMembers(members);
    }

    /** Returns whether this node holds a valid lease and may therefore act. */
    public boolean hasLease(long nowNanos) {
        return holder.hasLease(nowNanos);
    }

    /** Returns whether this node has a lease and no other cluster can have replaced its own, as locks require. */
    public boolean mayHoldLocks(long nowNanos) {
        return hasLease(nowNanos) && recordUpdater.isConfirmed(nowNanos);
    }

    /** Returns the time until which {@link #mayHoldLocks} is true if nothing is renewed. */
    long lockExpiryNanos() {
        return recordUpdater.isConfirmed(holder.expiryNanos()) ? holder.expiryNanos() : confirmation.expiryNanos();
    }

    /** Returns whether this node has a cluster record that applies to its cluster. */
    public boolean hasClusterRecord() {
        return recordedVoters.hasRecord();
    }

    /** Returns whether this node is up, but cannot act because the record holds another cluster. */
    boolean isBlockedByOtherCluster() {
        return recordUpdater.isBlockedByOtherCluster() && picture.census().hasBeenUp(self);
    }

    /** Appends what the lease and the record need done to a list of outputs. */
    private final class Sink implements LeasePolls.Context, ClusterRecordUpdater.Requests {
        private final List<DowningOutput> outputs;

        Sink(List<DowningOutput> outputs) {
            this.outputs = outputs;
        }

        @Override
        public void send(NodeId to, LeaseMessage message) {
            outputs.add(new DowningOutput.Send(to, message));
        }

        @Override
        public long nextRenewalNumber() {
            return ++renewalNumber;
        }

        @Override
        public Collection<NodeId> inheritedVictims() {
            return decisions.inheritedVictims();
        }

        @Override
        public void readRecord() {
            outputs.add(new DowningOutput.ReadRecord());
        }

        @Override
        public void writeRecord(ClusterRecord next) {
            outputs.add(new DowningOutput.WriteRecord(next));
        }
    }
}
