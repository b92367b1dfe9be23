package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * This node as one that needs a lease to act: whether a quorum grants it one, and when it has to end for lack of one.
 * Not thread safe.
 */
final class LeaseHolder {
    private final NodeId self;
    private final Set<DowningRule> disabledRules;
    private final long leaseDurationNanos;
    private final OwnLease lease;
    private final JointQuorum jointQuorum;
    private final SelfDowningTimer selfDowningTimer;

    LeaseHolder(
            NodeId self,
            DowningSettings settings,
            DeadMemberTracker deadMembers,
            RecordedVoters recordedVoters,
            Set<DowningRule> disabledRules,
            long nowNanos) {
        this.self = self;
        this.disabledRules = disabledRules;
        this.leaseDurationNanos = settings.lease().toNanos();
        this.lease = new OwnLease(leaseDurationNanos, nowNanos);
        this.jointQuorum = new JointQuorum(self, settings.strategy(), deadMembers, recordedVoters, disabledRules);
        this.selfDowningTimer = new SelfDowningTimer(settings, nowNanos);
    }

    /** These are the members now. To be followed by {@link #updateLease} once it is known why former members are gone. */
    void onViewChanged(long nowNanos, Census census) {
        jointQuorum.onViewChanged(census);
        if (lease.isValid(nowNanos)) {
            jointQuorum.clearHistory();
        }
    }

    /** This member cannot have decided against this node. */
    void exemptFromPastQuorums(NodeId node) {
        jointQuorum.exemptFromPastQuorums(node);
    }

    /**
     * The members in {@code dead} have ended, those in {@code living} have not. Returns whether some of the dead stop
     * counting now.
     */
    boolean excludeDeadMembers(long nowNanos, SortedSet<NodeId> dead, SortedSet<NodeId> living) {
        boolean isChanged = false;
        if (hasLease(nowNanos)) {
            dead.forEach(jointQuorum::exemptFromPastQuorums);
            boolean lacksQuorum = !jointQuorum.isQuorum(living);
            for (NodeId node : dead) {
                isChanged |= lacksQuorum && jointQuorum.excludeIfFailedJoiner(node);
            }
        }
        return isChanged;
    }

    /** This member will never grant this node anything again. */
    void onQuarantinedBy(NodeId node) {
        jointQuorum.onQuarantinedBy(node);
    }

    /** Whether these are a quorum. */
    boolean isQuorum(SortedSet<NodeId> side) {
        return jointQuorum.isQuorum(side);
    }

    /** The renewal {@code renewalNumber} is sent. */
    void onRenewalSent(long nowNanos, long renewalNumber) {
        lease.onRenewalSent(nowNanos, renewalNumber, self);
        evaluateRenewal(nowNanos, renewalNumber);
    }

    /** {@code voter} has granted the renewal {@code renewalNumber}. */
    void onGrant(long nowNanos, long renewalNumber, NodeId voter) {
        lease.onGrant(renewalNumber, voter);
        evaluateRenewal(nowNanos, renewalNumber);
    }

    /** A node that does not count yet gets no lease, but learns from the quorum that the others know it. */
    private void evaluateRenewal(long nowNanos, long renewalNumber) {
        if (jointQuorum.isSelfVoter()) {
            updateLease(nowNanos);
        } else if (lease.isGrantedByQuorum(nowNanos, renewalNumber, jointQuorum::isQuorum)) {
            jointQuorum.clearHistory();
            selfDowningTimer.reset(nowNanos);
        }
    }

    /** Looks whether there is a lease now. */
    void updateLease(long nowNanos) {
        if (jointQuorum.isSelfVoter() && lease.extendFromNewestQuorum(jointQuorum::isQuorum)) {
            if (disabledRules.contains(DowningRule.LEASE_FROM_SENDING)) {
                lease.extendUntil(nowNanos + leaseDurationNanos);
            }
            if (lease.isValid(nowNanos)) {
                jointQuorum.clearHistory();
            }
        }
    }

    boolean hasLease(long nowNanos) {
        return lease.isValid(nowNanos);
    }

    /** Until when it has a lease, or had one. */
    long expiryNanos() {
        return lease.expiryNanos();
    }

    /** Which of {@code members} have granted nothing since the last lease. */
    SortedSet<NodeId> membersWithoutGrant(SortedSet<NodeId> members) {
        return Split.without(members, lease.grantors());
    }

    /**
     * Why this node has to end, if it has to. A node that a quorum has removed can hold no lease: one that seems valid
     * is left over from before the machine was suspended.
     */
    Optional<Decision.Ground> findSelfDowningReason(long nowNanos, Judgement judgement) {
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
        boolean hasTimedOut = selfDowningTimer.hasTimedOut(nowNanos, judgement);
        Decision.Ground ground = judgement.isLost() ? Decision.Ground.LOST : Decision.Ground.NO_LEASE;
        return hasTimedOut ? Optional.of(ground) : Optional.empty();
    }

    /** This node acts no more. */
    void dropLease(long nowNanos) {
        lease.drop(nowNanos);
    }

    /**
     * The lease of this node. It runs from when the renewal that a quorum has granted was <i>sent</i>, so that it ends
     * here before it ends for those who granted it. Not thread safe.
     */
    static final class OwnLease {
        private static final int MAX_PENDING_RENEWALS = 16;

        private final long leaseDurationNanos;
        private final Deque<PendingRenewal> pendingRenewals = new ArrayDeque<>();
        private long expiryNanos;

        /** A renewal, and who has granted it. */
        private record PendingRenewal(long renewalNumber, long sentNanos, SortedSet<NodeId> grantors) {}

        OwnLease(long leaseDurationNanos, long nowNanos) {
            this.leaseDurationNanos = leaseDurationNanos;
            this.expiryNanos = nowNanos;
        }

        /** A renewal is sent; {@code self} grants it. The oldest of too many is given up. */
        void onRenewalSent(long nowNanos, long renewalNumber, NodeId self) {
            SortedSet<NodeId> grantors = new TreeSet<>();
            grantors.add(self);
            pendingRenewals.addFirst(new PendingRenewal(renewalNumber, nowNanos, grantors));
            if (pendingRenewals.size() > MAX_PENDING_RENEWALS) {
                pendingRenewals.removeLast();
            }
        }

        /** Somebody grants a renewal. */
        void onGrant(long renewalNumber, NodeId voter) {
            for (PendingRenewal renewal : pendingRenewals) {
                if (renewal.renewalNumber() == renewalNumber) {
                    renewal.grantors().add(voter);
                }
            }
        }

        /** Whether a quorum has granted that renewal in time for a lease. */
        boolean isGrantedByQuorum(long nowNanos, long renewalNumber, Predicate<SortedSet<NodeId>> isQuorum) {
            return pendingRenewals.stream()
                    .anyMatch(renewal -> renewal.renewalNumber() == renewalNumber
                            && nowNanos - renewal.sentNanos() < leaseDurationNanos
                            && isQuorum.test(renewal.grantors()));
        }

        /** Takes the newest renewal that has a quorum, if one has; older ones are of no use then. */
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

        /** Who has granted anything since the last renewal that had a quorum. */
        SortedSet<NodeId> grantors() {
            SortedSet<NodeId> grantors = new TreeSet<>();
            pendingRenewals.forEach(renewal -> grantors.addAll(renewal.grantors()));
            return grantors;
        }

        /** Makes the lease last until then, if it did not anyway. */
        void extendUntil(long newExpiryNanos) {
            if (newExpiryNanos - expiryNanos > 0) {
                expiryNanos = newExpiryNanos;
            }
        }

        /** This node gives its lease up. */
        void drop(long nowNanos) {
            pendingRenewals.clear();
            if (isValid(nowNanos)) {
                expiryNanos = nowNanos;
            }
        }

        boolean isValid(long nowNanos) {
            return expiryNanos - nowNanos > 0;
        }

        /** When it ends, or ended. */
        long expiryNanos() {
            return expiryNanos;
        }
    }

    /**
     * How long this node goes without a lease before it ends: a short time if it sees itself on the losing side, a
     * longer one whatever it sees. A removed node is never taken back, and perhaps nobody tells it: those that removed
     * it do not speak to it, and those that joined later do not know. Time in which the node stood still does not
     * count. Not thread safe.
     */
    static final class SelfDowningTimer {
        /** Enough for all members to hear of a new one by gossip. */
        private static final int MAX_LEASE_PERIODS = 10;

        private final long maxStepNanos;
        private final long losingSideTimeoutNanos;
        private final long maxTimeoutNanos;
        private long lastCheckNanos;
        private long waitedNanos;

        SelfDowningTimer(DowningSettings settings, long nowNanos) {
            this.maxStepNanos = settings.renewInterval().toNanos();
            this.losingSideTimeoutNanos = settings.giveUpAfter().toNanos();
            this.maxTimeoutNanos =
                    Math.max(losingSideTimeoutNanos, settings.lease().toNanos() * MAX_LEASE_PERIODS);
            this.lastCheckNanos = nowNanos;
        }

        /** This node has a lease, or would have one if it were up. */
        void reset(long nowNanos) {
            waitedNanos = 0;
            lastCheckNanos = nowNanos;
        }

        /** Whether it has waited for too long by now, given what it makes of what it sees. */
        boolean hasTimedOut(long nowNanos, Judgement judgement) {
            waitedNanos += Math.min(nowNanos - lastCheckNanos, maxStepNanos);
            lastCheckNanos = nowNanos;
            return waitedNanos >= (judgement.isLost() ? losingSideTimeoutNanos : maxTimeoutNanos);
        }
    }

    /**
     * Which members together are a quorum for this node. While it has no lease, others may have decided against it,
     * and may since have been replaced by members that do not know. So the next lease has to come from a quorum of all
     * voters since the last one; if those that are left cannot be that quorum, this node is out. Not thread safe.
     */
    static final class JointQuorum {
        /** How often the voters may change while this node has no lease. It is out after that. */
        private static final int MAX_PAST_MEMBERSHIPS = 32;

        private final NodeId self;
        private final Strategy strategy;
        private final DeadMemberTracker deadMembers;
        private final RecordedVoters recordedVoters;
        private final Set<DowningRule> disabledRules;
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
                Set<DowningRule> disabledRules) {
            this.self = self;
            this.strategy = strategy;
            this.deadMembers = deadMembers;
            this.recordedVoters = recordedVoters;
            this.disabledRules = disabledRules;
        }

        /** These are the members now. */
        void onViewChanged(Census next) {
            if (census.isIn(self) && !census.established().equals(next.established())) {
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

        /** This member does not hear this node any more, and never will. */
        void onQuarantinedBy(NodeId node) {
            quarantinedBy.add(node);
        }

        /** Whether so many do not hear this node any more that the others are no quorum. */
        boolean isQuorumLostToQuarantine() {
            return !quarantinedBy.isEmpty() && !isCurrentQuorum(membersNotQuarantiningSelf());
        }

        /** This member cannot have decided against this node: it has left, or has ended while this node had a lease. */
        void exemptFromPastQuorums(NodeId node) {
            exemptMembers.add(node);
        }

        /**
         * This member has ended while this node had a lease, and without it there is no quorum. If it was never up it
         * does not count any more: otherwise members that join and end at once could cost a quorum. Returns whether it
         * stops counting now.
         */
        boolean excludeIfFailedJoiner(NodeId node) {
            return !census.hasBeenUp(node)
                    && !disabledRules.contains(DowningRule.FAILED_JOINERS_DO_NOT_COUNT)
                    && failedJoiners.add(node);
        }

        /** A quorum has granted a lease, so nobody has decided against this node. */
        void clearHistory() {
            pastMemberships.clear();
            exemptMembers.clear();
        }

        boolean isQuorum(SortedSet<NodeId> side) {
            return isCurrentQuorum(side)
                    && pastMemberships.stream().allMatch(membership -> isPastQuorum(membership, side));
        }

        private boolean isCurrentQuorum(SortedSet<NodeId> side) {
            SortedSet<NodeId> deadJoiners = new TreeSet<>(failedJoiners);
            deadJoiners.removeIf(node -> !deadMembers.isDead(node));
            Census living = census.without(deadJoiners).without(recordedVoters.formerMembers());
            Census counted =
                    disabledRules.contains(DowningRule.DOWN_STILL_COUNTS) ? living.without(census.down()) : living;
            return (strategy.holds(counted, side) && recordedVoters.isQuorum(census, side, deadJoiners))
                    || (disabledRules.contains(DowningRule.ONE_HALF_WINS)
                            && 2 * side.size() == census.present().size());
        }

        private boolean isPastQuorum(Census membership, SortedSet<NodeId> side) {
            return strategy.holds(membership.without(exemptMembers).without(recordedVoters.formerMembers()), side);
        }

        /**
         * Whether this node counts itself. Others do not wait for a node that has not seen itself become up, so the
         * members it knows may be long out of date.
         */
        boolean isSelfVoter() {
            return census.hasBeenUp(self) && recordedVoters.isSelfEligible();
        }

        /** Whether those who still hear this node are no quorum of those who could grant a lease earlier, so that it never gets one again. */
        boolean isQuorumImpossible() {
            SortedSet<NodeId> remaining = membersNotQuarantiningSelf();
            return pastMemberships.size() > MAX_PAST_MEMBERSHIPS
                    || pastMemberships.stream().anyMatch(membership -> !isPastQuorum(membership, remaining));
        }

        private SortedSet<NodeId> membersNotQuarantiningSelf() {
            return Split.without(census.present(), quarantinedBy);
        }
    }
}
