package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.lease.LeaseMessage.Claim;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which members this node downs: those it claims, once a quorum has no lease of theirs left.
 * A decision waits until a quorum knows of it. Otherwise nobody might know once this
 * node is gone, and what it told Pekko could turn up after the others have gone on with the victims. Until then it may
 * be taken back. Not thread safe.
 */
final class DowningDecisions {
    private final NodeId self;
    private final DeadMemberTracker deadMembers;
    private final ClaimTracker claimTracker;
    private final LeaseHolder holder;
    private final LeaseGrantor grantor;
    private final Set<DowningRule> disabledRules;
    private final List<Decision> pending = new ArrayList<>();
    private final SortedSet<NodeId> downed = new TreeSet<>();
    private final SortedSet<NodeId> inheritedVictims = new TreeSet<>();
    private final SortedSet<NodeId> reportedFenced = new TreeSet<>();

    DowningDecisions(
            NodeId self,
            DeadMemberTracker deadMembers,
            ClaimTracker claimTracker,
            LeaseHolder holder,
            LeaseGrantor grantor,
            Set<DowningRule> disabledRules) {
        this.self = self;
        this.deadMembers = deadMembers;
        this.claimTracker = claimTracker;
        this.holder = holder;
        this.grantor = grantor;
        this.disabledRules = disabledRules;
    }

    /** The members claimed as dead that may be downed now, each for itself. */
    List<NodeId> findDeadReadyToDown(long nowNanos) {
        List<NodeId> dead =
                claimTracker.findClaimedMembers(kind -> kind == Claim.Kind.DEAD || kind == Claim.Kind.EXIT_REPORTED);
        dead.removeIf(node ->
                !isLeaseProvenExpired(nowNanos, node) && !disabledRules.contains(DowningRule.QUORUM_FOR_THE_DEAD));
        return dead;
    }

    /** The accused members, if they may be downed now: all or none. */
    List<NodeId> findUnreachableReadyToDown(long nowNanos) {
        List<NodeId> unreachable = claimTracker.findClaimedMembers(kind -> kind == Claim.Kind.UNREACHABLE);
        boolean allLeasesExpired = unreachable.stream().allMatch(node -> isLeaseProvenExpired(nowNanos, node));
        return allLeasesExpired || disabledRules.contains(DowningRule.LEASE_BEFORE_REMOVAL) ? unreachable : List.of();
    }

    /**
     * Whether a quorum says that {@code node} can hold no lease of theirs, and has been a quorum for long enough to
     * know.
     */
    private boolean isLeaseProvenExpired(long nowNanos, NodeId node) {
        return grantor.remainingLeaseNanos(nowNanos, node) == 0
                && holder.isQuorum(votersConfirmingExpiry(nowNanos, node));
    }

    /** The voters of which {@code node} can hold no lease. Those that may be out already have no say. */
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

    /** Takes back what has lost its ground: victims may have turned up again, and whoever is out already needs no decision. */
    void withdrawObsoleteDecisions(Census census, Judgement judgement) {
        pending.removeIf(decision -> !decision.victims().stream()
                .allMatch(node -> census.isIn(node)
                        && (deadMembers.isDead(node)
                                || judgement.victims().contains(node)
                                || inheritedVictims.contains(node))));
    }

    /** Downs the victims of the decisions that a quorum knows of. */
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
        return decision.victims().stream().allMatch(node -> holder.isQuorum(votersConfirmingExpiry(nowNanos, node)))
                || (decision.ground() == Decision.Ground.CRASH
                        && disabledRules.contains(DowningRule.QUORUM_FOR_THE_DEAD));
    }

    /**
     * The port of a member soon shows whether it is dead, if SWIM or Pekko doubts it or somebody else has downed it.
     * It also shows that a member is alive after all: nobody speaks to the dead, so two nodes that take each other for
     * dead would never find out.
     */
    void probeSuspectedMembers(long nowNanos, Census census, SortedSet<NodeId> suspected, List<DowningOutput> outputs) {
        SortedSet<NodeId> probeTargets = deadMembers.findDeadMembers(census);
        probeTargets.addAll(suspected);
        probeTargets.addAll(deadMembers.recentlyDisconnected(nowNanos));
        for (NodeId node : probeTargets) {
            boolean isDown = !census.isIn(node);
            if (isDown && deadMembers.isDead(node)) {
                reportFencedOnce(node, outputs);
            } else if (!(isDown && reportedFenced.contains(node))
                    && !node.equals(self)
                    && deadMembers.startProbeIfDue(nowNanos, node)) {
                outputs.add(new DowningOutput.ProbePort(node));
            }
        }
    }

    /** Nobody needs to wait for a member that is down and was cleared by somebody. */
    void reportDownedMembersAsFenced(Census census, List<DowningOutput> outputs) {
        for (NodeId node : grantor.fencedMembers()) {
            if (!census.isIn(node)) {
                reportFencedOnce(node, outputs);
            }
        }
    }

    /** Tells once that {@code node} can act no more. */
    private void reportFencedOnce(NodeId node, List<DowningOutput> outputs) {
        if (reportedFenced.add(node)) {
            outputs.add(new DowningOutput.Fenced(node));
        }
    }

    /** Whether somebody who is removed has ended or can act no more; else nobody may take its place yet. */
    void onMemberRemoved(long nowNanos, Voter voter, List<DowningOutput> outputs) {
        NodeId node = voter.node();
        boolean leftGracefully = voter.phase() == Phase.EXITING && !grantor.wasUnreachableWhileExiting(node);
        boolean isFenced =
                reportedFenced.contains(node) || grantor.fencedMembers().contains(node) || deadMembers.isDead(node);
        if (!leftGracefully && !isFenced && !node.equals(self)) {
            outputs.add(new DowningOutput.RemovedUnfenced(node, nowNanos + grantor.grantDurationNanos()));
        }
        if (leftGracefully) {
            holder.exemptFromPastQuorums(node);
        }
    }

    /**
     * Whether {@code survivors} need the store to strike out the others, and may ask for it. One whom a quorum is about to down could get a
     * lease again from the rest, who need not know of that.
     */
    boolean needsStoreTieBreak(SortedSet<NodeId> survivors) {
        SortedSet<NodeId> fenced = claimTracker.membersFencedByOthers(survivors);
        fenced.addAll(grantor.fencedMembers());
        return Collections.disjoint(survivors, fenced) && !holder.isQuorum(survivors);
    }

    /** All of whom this node says that they can act no more. */
    SortedSet<NodeId> decidedVictims() {
        SortedSet<NodeId> victims = new TreeSet<>(downed);
        pending.forEach(decision -> victims.addAll(decision.victims()));
        return victims;
    }

    /** Somebody who is gone may have downed these: they are out, whatever becomes of them. */
    void inheritVictims(Collection<NodeId> nodes) {
        inheritedVictims.addAll(nodes);
    }

    SortedSet<NodeId> inheritedVictims() {
        return inheritedVictims;
    }

    /** Forgets whoever is a member no more. */
    void retainMembers(Collection<NodeId> members) {
        inheritVictims(grantor.membersFencedByOthersThan(members));
        reportedFenced.retainAll(members);
        downed.retainAll(members);
        inheritedVictims.retainAll(members);
    }
}
