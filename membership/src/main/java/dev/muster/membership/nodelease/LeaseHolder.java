package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.record.ClusterRecordUpdater;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Implements the holder's side of the lease protocol. It counts the grants for this node's renewals, extends the lease
 * when they form a quorum, and determines when the node must down itself for lack of a lease. Not thread safe.
 */
public final class LeaseHolder {
    private final NodeId self;
    private final PlantedFaults faults;
    private final long leaseDurationNanos;
    private final OwnLease lease;
    private final JointQuorum jointQuorum;
    private final ClusterRecordUpdater recordUpdater;

    private final SelfDowningTimer selfDowningTimer;
    /** The numbers of the renewals that have received a grant since the last {@link #countGrants}. */
    private final SortedSet<Long> uncountedRenewals = new TreeSet<>();

    /** The members that have granted a renewal or voted late since this node last had a lease or a late quorum. */
    private final SortedSet<NodeId> recentVoters = new TreeSet<>();

    private boolean hasLateVote;

    public LeaseHolder(
            NodeId self,
            DowningSettings settings,
            DeadMemberTracker deadMembers,
            RecordedVoters recordedVoters,
            ClusterRecordUpdater recordUpdater,
            PlantedFaults faults,
            long nowNanos) {
        this.self = self;
        this.recordUpdater = recordUpdater;
        this.faults = faults;
        this.leaseDurationNanos = settings.lease().toNanos();
        this.lease = new OwnLease(leaseDurationNanos, nowNanos);
        this.jointQuorum = new JointQuorum(self, settings.strategy(), deadMembers, recordedVoters, faults);
        this.selfDowningTimer = new SelfDowningTimer(settings, nowNanos);
    }

    /**
     * Updates the membership. The caller must then exempt the members that left gracefully and call
     * {@link #updateLease(long)}.
     */
    public void onViewChanged(long nowNanos, Census census) {
        jointQuorum.onViewChanged(census);
        if (lease.isValid(nowNanos)) {
            jointQuorum.clearHistory();
        }
    }

    public JointQuorum jointQuorum() {
        return jointQuorum;
    }

    /**
     * Handles members that are proven dead, provided that this node holds a lease. They are exempted from past
     * memberships. If the living members are not a quorum, dead members that never became up also stop counting in the
     * current one.
     *
     * @return whether the current set of voters changed
     */
    public boolean excludeDeadMembers(long nowNanos, SortedSet<NodeId> dead, Census census) {
        boolean isChanged = false;
        if (hasLease(nowNanos) && !dead.isEmpty()) {
            dead.forEach(jointQuorum::exemptFromPastQuorums);
            boolean lacksQuorum = !jointQuorum.isQuorum(Split.without(census.present(), dead));
            for (NodeId node : dead) {
                isChanged |= lacksQuorum && jointQuorum.excludeIfFailedJoiner(node);
            }
        }
        return isChanged;
    }

    public void onRenewalSent(long nowNanos, long renewalNumber) {
        lease.onRenewalSent(nowNanos, renewalNumber, self);
        evaluateRenewal(nowNanos, renewalNumber);
    }

    /** Notes a request to a collector, which only {@link #onCertificate} answers. */
    void onRequestSent(long nowNanos, long renewalNumber) {
        lease.onRenewalSent(nowNanos, renewalNumber, self);
    }

    /**
     * Counts the grants for a request, whose lease begins {@code startDelayNanos} after it was sent, but not in the
     * future. Returns whether the grants are a quorum, however late.
     */
    boolean onCertificate(long nowNanos, long renewalNumber, SortedSet<NodeId> grantors, long startDelayNanos) {
        lease.onCertificate(nowNanos, renewalNumber, grantors, startDelayNanos);
        grantors.forEach(voter -> onVote(nowNanos, renewalNumber, voter, true));
        long previousExpiryNanos = lease.expiryNanos();
        evaluateRenewal(nowNanos, renewalNumber);
        return lease.expiryNanos() != previousExpiryNanos || jointQuorum.isQuorum(grantors);
    }

    /** Stores a grant. The caller must call {@link #countGrants} afterward, but may do so once for many grants. */
    public void onGrant(long renewalNumber, NodeId voter) {
        lease.onGrant(renewalNumber, voter);
        uncountedRenewals.add(renewalNumber);
    }

    /** Notes a vote for {@link #countLateVotes}. A denial that arrives in time does not show slowness. */
    public void onVote(long nowNanos, long renewalNumber, NodeId voter, boolean isGranted) {
        if (!lease.isValid(nowNanos)) {
            boolean isLate = !lease.mayStillGiveLease(nowNanos, renewalNumber);
            hasLateVote |= isLate;
            if (isLate || isGranted) {
                recentVoters.add(voter);
            }
        }
    }

    /**
     * Returns whether a quorum has answered this node, but too late for a lease, and if so restarts the self-downing
     * timer. Members answer only other members, so this node has been neither removed nor cut off.
     */
    public boolean countLateVotes(long nowNanos) {
        recentVoters.add(self);
        boolean isLateQuorum = hasLateVote && !lease.isValid(nowNanos) && jointQuorum.isQuorum(recentVoters);
        if (isLateQuorum || lease.isValid(nowNanos)) {
            recentVoters.clear();
            hasLateVote = false;
        }
        if (isLateQuorum && !faults.disables(DowningRule.LATE_VOTES_COUNT)) {
            selfDowningTimer.restartWait();
        }
        return isLateQuorum;
    }

    /** Checks whether the grants that were stored since the last call complete a quorum. */
    public void countGrants(long nowNanos) {
        uncountedRenewals.forEach(renewalNumber -> evaluateRenewal(nowNanos, renewalNumber));
        uncountedRenewals.clear();
    }

    /**
     * A node that is not a voter yet gets no lease. A quorum of grants still shows that the other members recognize it,
     * which resets its self-downing timer.
     */
    private void evaluateRenewal(long nowNanos, long renewalNumber) {
        if (jointQuorum.isSelfVoter()) {
            updateLease(nowNanos);
        } else if (lease.isGrantedByQuorum(
                nowNanos, renewalNumber, side -> side.size() > 1 && jointQuorum.isQuorum(side))) {
            jointQuorum.clearHistory();
            selfDowningTimer.reset(nowNanos);
        } else if (lease.isGrantedByQuorum(nowNanos, renewalNumber, jointQuorum::canRecordSelf)) {
            selfDowningTimer.restartWait();
        }
    }

    /** Extends the lease if a quorum has granted one of the pending renewals. */
    public void updateLease(long nowNanos) {
        if (jointQuorum.isSelfVoter()
                && (lease.isValid(nowNanos) || recordUpdater.mayBeginLease(nowNanos))
                && lease.extendFromNewestQuorum(jointQuorum::isQuorum)) {
            if (faults.disables(DowningRule.LEASE_FROM_SENDING)) {
                lease.extendUntil(nowNanos + leaseDurationNanos);
            }
            if (lease.isValid(nowNanos)) {
                jointQuorum.clearHistory();
            }
        }
    }

    public boolean hasLease(long nowNanos) {
        return lease.isValid(nowNanos);
    }

    /** Returns the time at which the lease expires or expired. */
    public long expiryNanos() {
        return lease.expiryNanos();
    }

    /** Returns the subset of {@code members} that has granted no renewal since the last successful one. */
    public SortedSet<NodeId> membersWithoutGrant(SortedSet<NodeId> members) {
        return Split.without(members, lease.grantors());
    }

    /**
     * Returns the reason why this node must down itself, if there is one. Quarantine is checked before the lease: a
     * node that a quorum has removed cannot hold a lease, so one that appears valid is left over from before the
     * machine was suspended.
     *
     * @param isWaitingForStore whether the store is unavailable and this node may get a lease once it is back
     */
    public Optional<Decision.Ground> findSelfDowningReason(
            long nowNanos, Judgement judgement, boolean isWaitingForStore) {
        if (jointQuorum.isQuorumLostToQuarantine()) {
            return Optional.of(Decision.Ground.REMOVED);
        }
        if (lease.isValid(nowNanos)) {
            selfDowningTimer.reset(nowNanos);
            return Optional.empty();
        }
        if (jointQuorum.isQuorumImpossible()) {
            return Optional.of(Decision.Ground.REMOVED);
        }
        if (isWaitingForStore && lease.isAnyGrantedBy(nowNanos, jointQuorum::isWholeCluster)) {
            selfDowningTimer.reset(nowNanos); // No member is replacing this node.
        }
        boolean hasTimedOut = selfDowningTimer.hasTimedOut(nowNanos, judgement, isWaitingForStore);
        Decision.Ground ground = judgement.isLost() ? Decision.Ground.LOST : Decision.Ground.NO_LEASE;
        return hasTimedOut ? Optional.of(ground) : Optional.empty();
    }

    public void onUnleasedActorsStarted() {
        selfDowningTimer.onUnleasedActorsStarted();
    }

    public void dropLease(long nowNanos) {
        lease.drop(nowNanos);
    }

    /**
     * This node's lease and its pending renewals. A lease runs from the time at which the renewal was <i>sent</i>, so
     * it expires here before it expires for the voters that granted it. Not thread safe.
     */
    static final class OwnLease {
        private static final int MAX_PENDING_RENEWALS = 24;

        private final long leaseDurationNanos;

        /** The newest renewal comes first. */
        private final List<PendingRenewal> pendingRenewals = new ArrayList<>();

        private long expiryNanos;

        /**
         * A renewal and the voters that have granted it so far. The simulation's state digest finds {@code sentNanos}
         * by name.
         */
        private record PendingRenewal(long renewalNumber, long sentNanos, SortedSet<NodeId> grantors) {}

        OwnLease(long leaseDurationNanos, long nowNanos) {
            this.leaseDurationNanos = leaseDurationNanos;
            this.expiryNanos = nowNanos;
        }

        /**
         * Adds a pending renewal, which this node grants to itself. Abandons the oldest renewal if too many are
         * pending.
         */
        void onRenewalSent(long nowNanos, long renewalNumber, NodeId self) {
            SortedSet<NodeId> grantors = new TreeSet<>();
            grantors.add(self);
            pendingRenewals.add(0, new PendingRenewal(renewalNumber, nowNanos, grantors));
            if (pendingRenewals.size() > MAX_PENDING_RENEWALS) {
                pendingRenewals.remove(MAX_PENDING_RENEWALS);
            }
        }

        void onGrant(long renewalNumber, NodeId voter) {
            for (PendingRenewal renewal : pendingRenewals) {
                if (renewal.renewalNumber() == renewalNumber) {
                    renewal.grantors().add(voter);
                }
            }
        }

        /** Adds the grants for a request. Only its first certificate moves its start, unless it is a whole lease late. */
        void onCertificate(long nowNanos, long renewalNumber, SortedSet<NodeId> grantors, long startDelayNanos) {
            pendingRenewals.replaceAll(renewal -> {
                if (renewal.renewalNumber() != renewalNumber) {
                    return renewal;
                }
                boolean isFirst = renewal.grantors().size() == 1;
                renewal.grantors().addAll(grantors);
                long delayNanos =
                        isFirst && renewal.grantors().size() > 1 && nowNanos - renewal.sentNanos() < leaseDurationNanos
                                ? Math.min(startDelayNanos, nowNanos - renewal.sentNanos())
                                : 0;
                return new PendingRenewal(renewalNumber, renewal.sentNanos() + delayNanos, renewal.grantors());
            });
        }

        /** Returns whether a quorum has granted the given renewal and a lease based on it would still be valid. */
        boolean isGrantedByQuorum(long nowNanos, long renewalNumber, Predicate<SortedSet<NodeId>> isQuorum) {
            return pendingRenewals.stream()
                    .anyMatch(renewal -> renewal.renewalNumber() == renewalNumber
                            && nowNanos - renewal.sentNanos() < leaseDurationNanos
                            && isQuorum.test(renewal.grantors()));
        }

        /** Returns whether the given renewal is pending and a lease based on it would still be valid. */
        boolean mayStillGiveLease(long nowNanos, long renewalNumber) {
            return isGrantedByQuorum(nowNanos, renewalNumber, anyGrantors -> true);
        }

        /** Returns whether {@link #isGrantedByQuorum} holds for any pending renewal. */
        boolean isAnyGrantedBy(long nowNanos, Predicate<SortedSet<NodeId>> isQuorum) {
            return pendingRenewals.stream()
                    .anyMatch(renewal -> isGrantedByQuorum(nowNanos, renewal.renewalNumber(), isQuorum));
        }

        /**
         * Extends the lease from the newest renewal that a quorum has granted, and discards that renewal and all older
         * ones. Returns whether there was such a renewal.
         */
        boolean extendFromNewestQuorum(Predicate<SortedSet<NodeId>> isQuorum) {
            boolean isRenewed = false;
            for (Iterator<PendingRenewal> newestFirst = pendingRenewals.iterator(); newestFirst.hasNext(); ) {
                PendingRenewal renewal = newestFirst.next();
                if (isRenewed) {
                    newestFirst.remove();
                } else if (isQuorum.test(renewal.grantors())) {
                    extendUntil(renewal.sentNanos() + leaseDurationNanos);
                    newestFirst.remove();
                    isRenewed = true;
                }
            }
            return isRenewed;
        }

        /** Returns the voters that have granted any renewal since the last one that reached a quorum. */
        SortedSet<NodeId> grantors() {
            SortedSet<NodeId> grantors = new TreeSet<>();
            pendingRenewals.forEach(renewal -> grantors.addAll(renewal.grantors()));
            return grantors;
        }

        /** Moves the expiry to the given time, unless it is already later. */
        void extendUntil(long newExpiryNanos) {
            if (newExpiryNanos - expiryNanos > 0) {
                expiryNanos = newExpiryNanos;
            }
        }

        /** Ends the lease now and discards the pending renewals, so that a late grant cannot revive it. */
        void drop(long nowNanos) {
            pendingRenewals.clear();
            if (isValid(nowNanos)) {
                expiryNanos = nowNanos;
            }
        }

        boolean isValid(long nowNanos) {
            return expiryNanos - nowNanos > 0;
        }

        long expiryNanos() {
            return expiryNanos;
        }
    }

    /**
     * Limits how long this node runs without a lease, and without votes from a quorum, before it downs itself. The
     * limit is {@code give-up-after} if the node sees that it is on the losing side, and at least ten lease periods
     * otherwise.
     *
     * <p>The second limit is needed because a removed node is never readmitted and may never be notified: the members
     * that removed it send it nothing, and members that joined later have no record of it. Time during which this
     * process was paused or was waiting for the store does not count.
     *
     * <p>A node with actors that do not check the lease has a third limit, on which their removal margin relies.
     * It also applies while the store is unavailable and while votes arrive late. Not thread safe.
     */
    static final class SelfDowningTimer {
        /** Long enough for gossip to spread a new member to all others. */
        private static final int MAX_LEASE_PERIODS = 10;

        private final long maxStepNanos;
        private final long losingSideTimeoutNanos;
        private final long maxTimeoutNanos;
        private final long unleasedActorTimeoutNanos;
        private long lastCheckNanos;
        private long waitedNanos;
        private long unleasedActorRunNanos;
        private boolean hasUnleasedActors;

        SelfDowningTimer(DowningSettings settings, long nowNanos) {
            this.maxStepNanos = settings.renewInterval().toNanos();
            this.losingSideTimeoutNanos = settings.giveUpAfter().toNanos();
            this.maxTimeoutNanos = Math.max(
                    losingSideTimeoutNanos,
                    settings.lease().toNanos() * MAX_LEASE_PERIODS
                            + settings.extraDecisionTime().toNanos());
            this.unleasedActorTimeoutNanos = settings.unleasedActorTimeout().toNanos();
            this.lastCheckNanos = nowNanos;
        }

        void onUnleasedActorsStarted() {
            hasUnleasedActors = true;
        }

        /** Restarts the first two limits. */
        void restartWait() {
            waitedNanos = 0;
        }

        /** Restarts the timer, because this node has a lease or would have one if it were up. */
        void reset(long nowNanos) {
            waitedNanos = 0;
            unleasedActorRunNanos = 0;
            lastCheckNanos = nowNanos;
        }

        /**
         * Advances the timer and returns whether it has expired. Each call adds at most one renewal interval, which
         * excludes pauses.
         */
        boolean hasTimedOut(long nowNanos, Judgement judgement, boolean isWaitingForStore) {
            long stepNanos = Math.min(nowNanos - lastCheckNanos, maxStepNanos);
            lastCheckNanos = nowNanos;
            waitedNanos += isWaitingForStore ? 0 : stepNanos;
            unleasedActorRunNanos += hasUnleasedActors ? stepNanos : 0;
            return waitedNanos >= (judgement.isLost() ? losingSideTimeoutNanos : maxTimeoutNanos)
                    || unleasedActorRunNanos >= unleasedActorTimeoutNanos;
        }
    }

    /**
     * Defines which sets of members can grant this node a lease. As with a joint configuration in Raft, a set must be a
     * quorum of several memberships at once: the current one, and every one that this node has seen since it last held
     * a lease.
     *
     * <p>The past memberships matter because the members may have decided to down this node while it had no lease, and
     * may since have been replaced by members that never saw the decision. If the remaining members cannot form the
     * joint quorum, this node must down itself. Not thread safe.
     */
    public static final class JointQuorum {
        /** The number of membership changes that this node tolerates without a lease before it downs itself. */
        private static final int MAX_PAST_MEMBERSHIPS = 32;

        private final NodeId self;
        private final Strategy strategy;
        private final DeadMemberTracker deadMembers;
        private final RecordedVoters recordedVoters;
        private final PlantedFaults faults;
        private final List<Census> pastMemberships = new ArrayList<>();
        private final SortedSet<NodeId> exemptMembers = new TreeSet<>();
        private final SortedSet<NodeId> quarantinedBy = new TreeSet<>();
        private final SortedSet<NodeId> failedJoiners = new TreeSet<>();
        private Census census = Census.EMPTY;

        JointQuorum(
                NodeId self,
                Strategy strategy,
                DeadMemberTracker deadMembers,
                RecordedVoters recordedVoters,
                PlantedFaults faults) {
            this.self = self;
            this.strategy = strategy;
            this.deadMembers = deadMembers;
            this.recordedVoters = recordedVoters;
            this.faults = faults;
        }

        /**
         * Adopts the new membership, and keeps the old one as part of the joint quorum if the set of voters has
         * changed. A starting node keeps none, because it needs the grants of all members to become a voter.
         */
        void onViewChanged(Census next) {
            if (census.isIn(self) && Standing.VOTER.includes(census, self) && !Standing.haveSameVoters(census, next)) {
                pastMemberships.add(census);
            }
            census = next;
            quarantinedBy.removeIf(node -> next.find(node).isEmpty());
            failedJoiners.removeIf(node -> {
                boolean isRemoved = next.find(node).isEmpty();
                if (isRemoved) {
                    recordedVoters.forgetFailedJoiner(node);
                }
                return isRemoved;
            });
        }

        /** Records that {@code node} has quarantined this node and will never grant it a lease again. */
        public void onQuarantinedBy(NodeId node) {
            quarantinedBy.add(node);
        }

        /** Returns whether so many members have quarantined this node that the rest are not a quorum. */
        boolean isQuorumLostToQuarantine() {
            return !quarantinedBy.isEmpty() && !isCurrentQuorum(membersNotQuarantiningSelf());
        }

        /**
         * Stops counting {@code node} in past memberships. It left gracefully, or died while this node held a lease, so
         * it cannot have taken part in a decision to down this node.
         */
        public void exemptFromPastQuorums(NodeId node) {
            exemptMembers.add(node);
        }

        /**
         * Stops counting a dead member if it never became a voter, and returns whether that is a change. Otherwise,
         * members that join and crash immediately could cost the cluster its quorum. Call this only while this node
         * holds a lease and the living members are not a quorum.
         */
        boolean excludeIfFailedJoiner(NodeId node) {
            return !Standing.isVoter(census, node)
                    && !faults.disables(DowningRule.FAILED_JOINERS_DO_NOT_COUNT)
                    && failedJoiners.add(node);
        }

        /**
         * Forgets the past memberships. A quorum has granted a renewal, which proves that there is no decision to down
         * this node.
         */
        void clearHistory() {
            pastMemberships.clear();
            exemptMembers.clear();
        }

        public boolean isQuorum(SortedSet<NodeId> side) {
            return isCurrentQuorum(side)
                    && pastMemberships.stream().allMatch(membership -> isPastQuorum(membership, side));
        }

        /** Returns whether {@code side} survives and has most recorded voters, so that it is a quorum once recorded. */
        boolean canRecordSelf(SortedSet<NodeId> side) {
            SortedSet<NodeId> voters = recordedVoters.record().voters();
            return strategy.holds(census, side) && 2 * Split.among(voters, side).size() > voters.size();
        }

        boolean isWholeCluster(SortedSet<NodeId> side) {
            return census.isWhole(side);
        }

        private boolean isCurrentQuorum(SortedSet<NodeId> side) {
            SortedSet<NodeId> deadJoiners = new TreeSet<>(failedJoiners);
            deadJoiners.removeIf(node -> !deadMembers.isDead(node));
            Census living = census.without(deadJoiners).without(recordedVoters.formerMembers());
            Census counted = faults.disables(DowningRule.DOWN_STILL_COUNTS) ? living.without(census.down()) : living;
            return (strategy.holds(counted, side)
                            && recordedVoters.isQuorum(census, side, deadJoiners)
                            && recordedVoters.keepsAllocations(census, side))
                    || (faults.disables(DowningRule.ONE_HALF_WINS)
                            && 2 * side.size() == census.present().size());
        }

        private boolean isPastQuorum(Census membership, SortedSet<NodeId> side) {
            return strategy.holds(membership.without(exemptMembers).without(recordedVoters.formerMembers()), side);
        }

        /**
         * Returns whether this node has seen itself become a voter and is in the cluster record, if there is one.
         * Pekko does not wait for a joining node to see membership changes, so until then its view may be far out of
         * date.
         */
        boolean isSelfVoter() {
            return Standing.isVoter(census, self) && recordedVoters.isEligible(self);
        }

        /**
         * Returns whether this node can never obtain a lease again, because the members that still accept its messages
         * are not a quorum of some past membership, or because the membership has changed too often.
         */
        public boolean isQuorumImpossible() {
            SortedSet<NodeId> remaining = membersNotQuarantiningSelf();
            return pastMemberships.size() > MAX_PAST_MEMBERSHIPS
                    || pastMemberships.stream().anyMatch(membership -> !isPastQuorum(membership, remaining));
        }

        private SortedSet<NodeId> membersNotQuarantiningSelf() {
            return Split.without(census.present(), quarantinedBy);
        }
    }
}
