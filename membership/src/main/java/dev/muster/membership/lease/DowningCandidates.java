package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Split;
import dev.muster.membership.lease.LeaseMessage.Claim;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Selects the members that this node claims for downing, and when. A member that is proven or presumed dead is a
 * candidate immediately, and an unreachable member once the set of unreachable members is stable. The surviving members
 * take turns in address order, so that normally only one of them makes the claims.
 *
 * <p>Silence says little about a member while this node is late itself, because its process stalled or because votes
 * take longer than a lease. Until {@value #LEASES_AFTER_LATENESS} lease periods afterward, it claims only members whose
 * exit is proved and those that have to go anyway. Not thread safe.
 */
final class DowningCandidates {
    /**
     * Broken links must be stable for this many times {@code stable-after}. Pekko's gossip can still report a member as
     * unreachable for a while after SWIM has seen it recover, which looks like a broken link.
     */
    static final int BROKEN_LINK_STABILITY_FACTOR = 3;

    /**
     * The number of members that keep liveness connections. If two of them die together, the third is first in line and
     * detects it immediately.
     */
    private static final int FIRST_RESPONDERS = 3;

    private static final int LEASES_AFTER_LATENESS = 2;

    private final NodeId self;
    private final long leaseNanos;
    private final long turnDelayNanos;
    private final DeadMemberTracker deadMembers;
    private final PlantedFaults faults;
    private final StabilityTimer unreachableTimer;
    private final StabilityTimer brokenLinkTimer;
    private final SortedMap<NodeId, Long> candidateSinceNanos = new TreeMap<>();
    private long lastUpdateNanos;
    private long lateUntilNanos;
    /** After an outage, connections return one by one, and the first quorum must not down those that come last. */
    private long reconnectingUntilNanos;

    DowningCandidates(
            NodeId self, DowningSettings settings, DeadMemberTracker deadMembers, PlantedFaults faults, long nowNanos) {
        long stableAfterNanos = settings.stableAfter().toNanos();
        this.self = self;
        this.leaseNanos = settings.lease().toNanos();
        this.lastUpdateNanos = nowNanos;
        this.lateUntilNanos = nowNanos;
        this.reconnectingUntilNanos = nowNanos;
        this.turnDelayNanos = settings.renewInterval().toNanos();
        this.deadMembers = deadMembers;
        this.faults = faults;
        this.unreachableTimer = new StabilityTimer(stableAfterNanos, nowNanos);
        this.brokenLinkTimer = new StabilityTimer(BROKEN_LINK_STABILITY_FACTOR * stableAfterNanos, nowNanos);
    }

    /** Notes that this node is late, and cannot trust its view of who is silent. */
    void onLate(long nowNanos) {
        if (!faults.disables(DowningRule.LATE_NODES_WAIT)) {
            lateUntilNanos = nowNanos + LEASES_AFTER_LATENESS * leaseNanos;
        }
    }

    /** Notes that this node is running. Call this for every input, because a long gap counts as a stall. */
    void onRunning(long nowNanos) {
        if (nowNanos - lastUpdateNanos > leaseNanos / 2) {
            onLate(nowNanos);
        }
        lastUpdateNanos = nowNanos;
    }

    private boolean isLate(long nowNanos) {
        return lateUntilNanos - nowNanos > 0;
    }

    /** Updates the stability timers from the current view. */
    void update(long nowNanos, Picture picture) {
        SortedSet<NodeId> unreachable = picture.accused();
        SortedSet<NodeId> stillAlive = picture.accused();
        unreachable.removeIf(picture::isHeard);
        stillAlive.removeAll(unreachable);
        unreachableTimer.update(nowNanos, unreachable);
        brokenLinkTimer.update(nowNanos, stillAlive);
    }

    /**
     * Returns the claims for this node's next renewal. They always include the victims of its decisions and the members
     * that it has evicted from the cluster record. New candidates are added only when it is this node's turn: the first
     * surviving member claims them immediately, and each later member waits one more renewal interval in case the
     * earlier ones do not act.
     */
    SortedMap<NodeId, Claim.Kind> computeClaims(
            long nowNanos,
            Picture picture,
            Judgement judgement,
            DowningDecisions decisions,
            SortedSet<NodeId> presumedDead,
            SortedSet<NodeId> leaseless,
            SortedSet<NodeId> evicted) {
        SortedMap<NodeId, Claim.Kind> claims = findCandidates(nowNanos, picture, judgement);
        SortedSet<NodeId> hinted = new TreeSet<>(presumedDead);
        hinted.removeIf(node -> node.equals(self) || !picture.census().isIn(node));
        // A hint comes last, because voters may reject it, unless they have already agreed to an eviction.
        Split.among(hinted, evicted).forEach(node -> claims.putIfAbsent(node, Claim.Kind.DEAD));
        decisions.inheritedVictims().stream()
                .filter(picture.census()::isIn)
                .forEach(node -> claims.putIfAbsent(node, Claim.Kind.UNREACHABLE));
        if (!isLate(nowNanos)) {
            leaseless.forEach(node -> claims.putIfAbsent(node, Claim.Kind.UNREACHABLE));
            hinted.forEach(node -> claims.putIfAbsent(node, Claim.Kind.DEAD));
        }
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
        if (judgement.isLost()) {
            reconnectingUntilNanos = nowNanos + LEASES_AFTER_LATENESS * leaseNanos;
        }
        boolean isStable = unreachableTimer.isStable(nowNanos) && brokenLinkTimer.isStable(nowNanos);
        if ((isStable || faults.disables(DowningRule.STABLE_PERIOD))
                && !isLate(nowNanos)
                && nowNanos - reconnectingUntilNanos >= 0) {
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
        SortedSet<NodeId> up = census.certain();
        List<NodeId> order = new ArrayList<>(up);
        order.addAll(Split.without(census.settled(), up));
        return order;
    }

    /** Returns whether this node is one of the first {@value #FIRST_RESPONDERS} members in the downing order. */
    boolean isFirstResponder(Census census) {
        int position = downingOrder(census).indexOf(self);
        return position >= 0 && position < FIRST_RESPONDERS;
    }

    /**
     * Returns the victims in the order in which a decision lists them. They arrive sorted by node, so the order is the
     * same on every node.
     */
    List<NodeId> orderVictims(long nowNanos, Collection<NodeId> victims) {
        List<NodeId> ordered = new ArrayList<>(victims);
        if (faults.disables(DowningRule.SORTED_VICTIMS)) {
            ordered.sort((left, right) -> Long.compare(
                    candidateSinceNanos.getOrDefault(left, nowNanos),
                    candidateSinceNanos.getOrDefault(right, nowNanos)));
        }
        return ordered;
    }

    /**
     * Determines whether the set of unreachable members is stable, meaning that no new member has been reported for a
     * given period. Repeated reports about the same member do not restart the timer, so a flapping link does not delay
     * downing. Not thread safe.
     */
    static final class StabilityTimer {
        private final long stableAfterNanos;
        private final SortedMap<NodeId, Long> lastReportedNanos = new TreeMap<>();
        private long lastChangeNanos;

        StabilityTimer(long stableAfterNanos, long nowNanos) {
            this.stableAfterNanos = stableAfterNanos;
            this.lastChangeNanos = nowNanos;
        }

        /** Records the members that are currently reported as unreachable. */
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
