package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.lease.LeaseMessage.Claim;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Which members this node claims, and when: dead ones at once, accused ones after a while, both only when it is this
 * node's turn. Not thread safe.
 */
final class DowningCandidates {
    /** Pekko's gossip may say for a while that a member is not reached which SWIM hears again: no link is broken then. */
    private static final int BROKEN_LINK_STABILITY_FACTOR = 3;

    /** So many stay alert: two may die at once, and the third has its turn at once. */
    private static final int FIRST_RESPONDERS = 3;

    private final NodeId self;
    private final long turnDelayNanos;
    private final DeadMemberTracker deadMembers;
    private final Set<DowningRule> disabledRules;
    private final StabilityTimer unreachableTimer;
    private final StabilityTimer brokenLinkTimer;
    private final SortedMap<NodeId, Long> candidateSinceNanos = new TreeMap<>();

    DowningCandidates(
            NodeId self,
            DowningSettings settings,
            DeadMemberTracker deadMembers,
            Set<DowningRule> disabledRules,
            long nowNanos) {
        long stableAfterNanos = settings.stableAfter().toNanos();
        this.self = self;
        this.turnDelayNanos = settings.renewInterval().toNanos();
        this.deadMembers = deadMembers;
        this.disabledRules = disabledRules;
        this.unreachableTimer = new StabilityTimer(stableAfterNanos, nowNanos);
        this.brokenLinkTimer = new StabilityTimer(BROKEN_LINK_STABILITY_FACTOR * stableAfterNanos, nowNanos);
    }

    /** This is what is seen now. */
    void update(long nowNanos, Picture picture) {
        SortedSet<NodeId> unreachable = picture.accused();
        SortedSet<NodeId> stillAlive = picture.accused();
        unreachable.removeIf(picture::isHeard);
        stillAlive.removeAll(unreachable);
        unreachableTimer.update(nowNanos, unreachable);
        brokenLinkTimer.update(nowNanos, stillAlive);
    }

    /**
     * The members on which this node has decided, those that it has had struck out, and, when it is its turn, those
     * that should be downed. The first of those that stay has the first turn; the next one waits, in case the first
     * does not act.
     */
    SortedMap<NodeId, Claim.Kind> computeClaims(
            long nowNanos,
            Picture picture,
            Judgement judgement,
            DowningDecisions decisions,
            SortedSet<NodeId> evicted) {
        SortedMap<NodeId, Claim.Kind> claims = findCandidates(nowNanos, picture, judgement);
        decisions.inheritedVictims().stream()
                .filter(picture.census()::isIn)
                .forEach(node -> claims.putIfAbsent(node, Claim.Kind.UNREACHABLE));
        candidateSinceNanos.keySet().retainAll(claims.keySet());
        claims.keySet().forEach(node -> candidateSinceNanos.putIfAbsent(node, nowNanos));
        if (!claims.isEmpty()) {
            int turn = computeTurn(picture.census(), claims.keySet(), judgement.victims());
            long waitNanos = turn * turnDelayNanos;
            claims.keySet()
                    .removeIf(node ->
                            turn < 0 || nowNanos - candidateSinceNanos.getOrDefault(node, nowNanos) < waitNanos);
        }
        evicted.forEach(node -> claims.putIfAbsent(node, Claim.Kind.UNREACHABLE));
        decisions.decidedVictims().forEach(node -> claims.put(node, Claim.Kind.FENCED));
        while (claims.size() > LeaseMessage.MAX_NODES) {
            claims.remove(claims.lastKey());
        }
        return claims;
    }

    private SortedMap<NodeId, Claim.Kind> findCandidates(long nowNanos, Picture picture, Judgement judgement) {
        SortedMap<NodeId, Claim.Kind> candidates = new TreeMap<>();
        for (NodeId node : deadMembers.findDeadMembers(picture.census())) {
            if (!node.equals(self)) {
                candidates.put(node, deadMembers.isExitReported(node) ? Claim.Kind.EXIT_REPORTED : Claim.Kind.DEAD);
            }
        }
        boolean isStable = unreachableTimer.isStable(nowNanos) && brokenLinkTimer.isStable(nowNanos);
        if (isStable || disabledRules.contains(DowningRule.STABLE_PERIOD)) {
            judgement.victims().forEach(node -> candidates.putIfAbsent(node, Claim.Kind.UNREACHABLE));
        }
        return candidates;
    }

    private int computeTurn(Census census, Set<NodeId> candidates, Set<NodeId> strategyVictims) {
        List<NodeId> order = downingOrder(census);
        order.removeAll(candidates);
        order.removeAll(strategyVictims);
        return order.indexOf(self);
    }

    private static List<NodeId> downingOrder(Census census) {
        List<NodeId> order = new ArrayList<>(census.certain());
        for (NodeId node : census.settled()) {
            if (!order.contains(node)) {
                order.add(node);
            }
        }
        return order;
    }

    /** Whether it would be this node's turn if some of the others were the victims. */
    boolean isFirstResponder(Census census) {
        int position = downingOrder(census).indexOf(self);
        return position >= 0 && position < FIRST_RESPONDERS;
    }

    /** The order in which victims are named: the same on every node. */
    List<NodeId> orderVictims(long nowNanos, Collection<NodeId> victims) {
        List<NodeId> ordered = new ArrayList<>(victims);
        if (disabledRules.contains(DowningRule.SORTED_VICTIMS)) {
            ordered.sort((left, right) -> Long.compare(
                    candidateSinceNanos.getOrDefault(left, nowNanos),
                    candidateSinceNanos.getOrDefault(right, nowNanos)));
        }
        return ordered;
    }

    /**
     * Whether it is known by now who is unreachable. That is so when nobody new has been accused for a while. Who is accused again and
     * again is not new, so a link that flaps delays nothing. Not thread safe.
     */
    static final class StabilityTimer {
        private final long stableAfterNanos;
        private final SortedMap<NodeId, Long> lastReportedNanos = new TreeMap<>();
        private long lastChangeNanos;

        StabilityTimer(long stableAfterNanos, long nowNanos) {
            this.stableAfterNanos = stableAfterNanos;
            this.lastChangeNanos = nowNanos;
        }

        /** These are accused now. */
        void update(long nowNanos, SortedSet<NodeId> reported) {
            for (NodeId node : reported) {
                if (lastReportedNanos.put(node, nowNanos) == null) {
                    lastChangeNanos = nowNanos;
                }
            }
            lastReportedNanos.values().removeIf(reportedNanos -> nowNanos - reportedNanos >= stableAfterNanos);
        }

        boolean isStable(long nowNanos) {
            return nowNanos - lastChangeNanos >= stableAfterNanos;
        }
    }
}
