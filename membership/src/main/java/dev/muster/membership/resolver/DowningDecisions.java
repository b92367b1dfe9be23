package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.nodelease.LeaseGrantor;
import dev.muster.membership.nodelease.LeaseHolder.JointQuorum;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tracks this node's decisions to down members, from the moment that a claimed member's lease has provably expired
 * until the decision is passed to Pekko.
 *
 * <p>A decision stays pending, and can be withdrawn, until a quorum has acknowledged it. Without that step, this node
 * could call Pekko's {@code down} and then fail. No surviving member would have a record of the decision, and Pekko's
 * gossip could deliver it after the others had continued with the victims as members. Not thread safe.
 */
final class DowningDecisions {
    private final NodeId self;
    private final DeadMemberTracker deadMembers;
    private final ClaimTracker claimTracker;
    private final JointQuorum quorum;
    private final LeaseGrantor grantor;
    private final PlantedFaults faults;
    private final List<Decision> pending = new ArrayList<>();
    private final SortedSet<NodeId> downed = new TreeSet<>();
    private final SortedSet<NodeId> inheritedVictims = new TreeSet<>();
    private final SortedSet<NodeId> reportedFenced = new TreeSet<>();

    DowningDecisions(
            NodeId self,
            DeadMemberTracker deadMembers,
            ClaimTracker claimTracker,
            JointQuorum quorum,
            LeaseGrantor grantor,
            PlantedFaults faults) {
        this.self = self;
        this.deadMembers = deadMembers;
        this.claimTracker = claimTracker;
        this.quorum = quorum;
        this.grantor = grantor;
        this.faults = faults;
    }

    /** Returns the members claimed as dead that can be downed now. Each one is considered independently. */
    List<NodeId> findDeadReadyToDown(long nowNanos) {
        List<NodeId> dead =
                claimTracker.findClaimedMembers(kind -> kind == Claim.Kind.DEAD || kind == Claim.Kind.EXIT_REPORTED);
        dead.removeIf(
                node -> !isLeaseProvenExpired(nowNanos, node) && !faults.disables(DowningRule.QUORUM_FOR_THE_DEAD));
        return dead;
    }

    /** Returns the members claimed as unreachable if all of them can be downed now, and otherwise an empty list. */
    List<NodeId> findUnreachableReadyToDown(long nowNanos) {
        List<NodeId> unreachable = claimTracker.findClaimedMembers(kind -> kind == Claim.Kind.UNREACHABLE);
        boolean allLeasesExpired = unreachable.stream().allMatch(node -> isLeaseProvenExpired(nowNanos, node));
        return allLeasesExpired || faults.disables(DowningRule.LEASE_BEFORE_REMOVAL) ? unreachable : List.of();
    }

    /**
     * Returns whether a quorum confirms that its grants to {@code node} have expired, and the voters have been
     * unchanged for long enough that grants by former voters have expired too.
     */
    private boolean isLeaseProvenExpired(long nowNanos, NodeId node) {
        return grantor.remainingLeaseNanos(nowNanos, node) == 0
                && quorum.isQuorum(votersConfirmingExpiry(nowNanos, node));
    }

    /**
     * Returns the voters whose grants to {@code node} have expired, plus this node. Voters that may already have been
     * downed are excluded.
     */
    private SortedSet<NodeId> votersConfirmingExpiry(long nowNanos, NodeId node) {
        SortedSet<NodeId> voters = claimTracker.votersWithExpiredGrants(nowNanos, node);
        voters.removeAll(grantor.fencedMembers());
        voters.removeAll(inheritedVictims);
        voters.add(self);
        return voters;
    }

    void add(Decision decision) {
        pending.add(decision);
    }

    /**
     * Withdraws pending decisions that no longer apply, because a victim is reachable again or has already been downed.
     */
    void withdrawObsoleteDecisions(Census census, Judgement judgement, SortedSet<NodeId> presumedDeadOrLeaseless) {
        pending.removeIf(decision -> !decision.victims().stream()
                .allMatch(node -> census.isIn(node)
                        && (deadMembers.isDead(node)
                                || presumedDeadOrLeaseless.contains(node)
                                || judgement.victims().contains(node)
                                || inheritedVictims.contains(node))));
    }

    /**
     * Withdraws pending decisions about members that may be alive, because the cluster record has changed. Such a
     * decision can rest on the votes of evicted members, and the remaining voters can grant its victim a lease without
     * them.
     */
    void onRecordChanged() {
        pending.removeIf(decision -> !decision.victims().stream().allMatch(deadMembers::isDead));
    }

    /** Downs the victims of every pending decision that a quorum has acknowledged. */
    void executeAcknowledgedDecisions(long nowNanos, List<DowningOutput> outputs) {
        List<Decision> acknowledged = pending.stream()
                .filter(candidate -> isAcknowledgedByQuorum(nowNanos, candidate))
                .toList();
        pending.removeAll(acknowledged);
        for (Decision decision : acknowledged) {
            downed.addAll(decision.victims());
            decision.victims().forEach(node -> reportFencedOnce(node, outputs));
            outputs.add(new DowningOutput.Down(decision));
        }
    }

    private boolean isAcknowledgedByQuorum(long nowNanos, Decision decision) {
        return decision.victims().stream().allMatch(node -> quorum.isQuorum(votersConfirmingExpiry(nowNanos, node)))
                || (decision.ground() == Decision.Ground.CRASH && faults.disables(DowningRule.QUORUM_FOR_THE_DEAD));
    }

    /**
     * Probes the ports of members that SWIM or Pekko suspects or that another node has downed, which quickly shows
     * whether they are dead. Members that already count as dead are probed too. No renewals are sent to them, so two
     * live nodes that considered each other dead would otherwise never recover.
     */
    void probeSuspectedMembers(long nowNanos, Census census, SortedSet<NodeId> suspected, List<DowningOutput> outputs) {
        SortedSet<NodeId> probeTargets = deadMembers.findDeadMembers(census);
        probeTargets.addAll(suspected);
        probeTargets.addAll(deadMembers.recentlyDisconnected(nowNanos));
        for (NodeId node : probeTargets) {
            boolean isDown = !census.isIn(node);
            if (isDown && deadMembers.isDead(node)) {
                reportFencedOnce(node, outputs);
            } else if (!(isDown && reportedFenced.contains(node)) && !node.equals(self)) {
                deadMembers.requestProbe(nowNanos, node);
            }
        }
    }

    /** Reports downed members that any node has declared fenced, so that nothing waits for them to time out. */
    void reportDownedMembersAsFenced(Census census, List<DowningOutput> outputs) {
        for (NodeId node : grantor.fencedMembers()) {
            if (!census.isIn(node)) {
                reportFencedOnce(node, outputs);
            }
        }
    }

    private void reportFencedOnce(NodeId node, List<DowningOutput> outputs) {
        if (reportedFenced.add(node)) {
            outputs.add(new DowningOutput.Fenced(node));
        }
    }

    /**
     * Handles the removal of a member. Unless the member left gracefully, is fenced or is dead, it may still hold a
     * lease, so its work must not restart elsewhere until that lease has expired.
     */
    void onMemberRemoved(long nowNanos, Voter voter, List<DowningOutput> outputs) {
        NodeId node = voter.node();
        boolean leftGracefully = voter.phase() == Phase.EXITING && !grantor.wasUnreachableWhileExiting(node);
        boolean isFenced =
                reportedFenced.contains(node) || grantor.fencedMembers().contains(node) || deadMembers.isDead(node);
        if (!leftGracefully && !isFenced && !node.equals(self)) {
            outputs.add(new DowningOutput.RemovedUnfenced(node, nowNanos + grantor.grantDurationNanos()));
        }
        // An exiting member has long ceased to count toward a decision, whether or not it became unreachable later.
        if (voter.phase() == Phase.EXITING) {
            quorum.exemptFromPastQuorums(node);
        }
    }

    /**
     * Returns whether {@code survivors} are not a quorum by themselves and may ask the store to evict the other
     * members. They must not ask if one of them has been declared fenced. That member is about to be downed, and could
     * obtain a new lease from survivors that have not seen the decision.
     */
    boolean needsEviction(SortedSet<NodeId> survivors) {
        SortedSet<NodeId> fenced = claimTracker.membersFencedByOthers(survivors);
        fenced.addAll(grantor.fencedMembers());
        return Collections.disjoint(survivors, fenced) && !quorum.isQuorum(survivors);
    }

    /** Returns the victims of this node's pending and executed decisions, all of which it declares fenced. */
    SortedSet<NodeId> decidedVictims() {
        SortedSet<NodeId> victims = new TreeSet<>(downed);
        pending.forEach(decision -> victims.addAll(decision.victims()));
        return victims;
    }

    /**
     * Adds members that must be downed even if they are reachable, because they were evicted from the cluster record or
     * a removed member may already have downed them.
     */
    void inheritVictims(Collection<NodeId> nodes) {
        inheritedVictims.addAll(nodes);
    }

    SortedSet<NodeId> inheritedVictims() {
        return inheritedVictims;
    }

    /** Drops the state of removed members, after inheriting any decisions that they had announced. */
    void retainMembers(Collection<NodeId> members) {
        inheritVictims(grantor.membersFencedByOthersThan(members));
        reportedFenced.retainAll(members);
        downed.retainAll(members);
        inheritedVictims.retainAll(members);
    }
}
