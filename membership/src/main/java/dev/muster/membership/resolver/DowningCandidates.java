package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Split;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Selects the members that this node claims for downing, by applying the table in {@link DowningReason}. The surviving
 * members take turns in address order, so that normally only one of them makes the claims.
 *
 * <p>Silence says little about a member while this node is late itself, because its process stalled or because votes
 * take longer than a lease. It counts as late until {@value #LEASES_AFTER_LATENESS} lease periods afterward. Not thread
 * safe.
 */
final class DowningCandidates {

    /**
     * The number of members that keep liveness connections. If two of them die together, the third is first in line and
     * detects it immediately.
     */
    private static final int FIRST_RESPONDERS = 3;

    private static final int LEASES_AFTER_LATENESS = 2;

    /** Bounds the wait for an overloaded transport, because the link may be broken and the load may never end. */
    private static final int LEASES_FOR_TRANSPORT = 10;

    private final NodeId self;
    private final long leaseNanos;
    private final long turnDelayNanos;

    private final PlantedFaults faults;
    private final StabilityTimer unreachableTimer;
    private final StabilityTimer brokenLinkTimer;
    private final SortedMap<NodeId, Long> candidateSinceNanos = new TreeMap<>();
    private long lastUpdateNanos;
    private long lastAccusationNanos;
    private long lateUntilNanos;
    private @Nullable Long doubtsTransportSinceNanos;
    /** After an outage, connections return one by one, and the first quorum must not down those that come last. */
    private long reconnectingUntilNanos;

    DowningCandidates(NodeId self, DowningSettings settings, PlantedFaults faults, long nowNanos) {
        long stableAfterNanos = settings.stableAfter().toNanos();
        this.self = self;
        this.leaseNanos = settings.lease().toNanos();
        this.lastUpdateNanos = nowNanos;
        this.lastAccusationNanos = nowNanos;
        this.lateUntilNanos = nowNanos;
        this.reconnectingUntilNanos = nowNanos;
        this.turnDelayNanos = settings.renewInterval().toNanos();

        this.faults = faults;
        this.unreachableTimer = new StabilityTimer(stableAfterNanos, nowNanos);
        this.brokenLinkTimer =
                new StabilityTimer(DowningSettings.BROKEN_LINK_STABILITY_FACTOR * stableAfterNanos, nowNanos);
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

    /** Sets whether this node's own transport may be the reason why members are unreachable. */
    void setDoubtsTransport(long nowNanos, boolean isInDoubt) {
        if (!isInDoubt) {
            doubtsTransportSinceNanos = null;
        } else if (doubtsTransportSinceNanos == null) {
            doubtsTransportSinceNanos = nowNanos;
        }
    }

    boolean isWaitingForTransport(long nowNanos) {
        Long sinceNanos = doubtsTransportSinceNanos;
        return sinceNanos != null && nowNanos - sinceNanos < LEASES_FOR_TRANSPORT * leaseNanos;
    }

    private boolean isLate(long nowNanos) {
        return lateUntilNanos - nowNanos > 0;
    }

    /**
     * Updates the stability timers from the current view. Half a lease period without any report lets every member renew
     * its lease, so a later report is a new failure and gets the whole wait.
     */
    void update(long nowNanos, Picture picture) {
        if (!picture.accusations().isEmpty()) {
            lastAccusationNanos = nowNanos;
        } else if (nowNanos - lastAccusationNanos >= leaseNanos / 2) {
            unreachableTimer.forgetReports();
            brokenLinkTimer.forgetReports();
        }
        SortedSet<NodeId> unreachable = picture.accused();
        SortedSet<NodeId> stillAlive = picture.accused();
        unreachable.removeIf(picture::isHeard);
        stillAlive.removeAll(unreachable);
        unreachableTimer.update(nowNanos, unreachable);
        brokenLinkTimer.update(nowNanos, stillAlive);
    }

    /**
     * Returns the claims for this node's next renewal. Where a reason waits for the turn, the first surviving member
     * claims immediately, and each later one waits one more renewal interval in case the earlier ones do not act.
     */
    SortedMap<NodeId, Claim.Kind> computeClaims(
            long nowNanos,
            Census census,
            Judgement judgement,
            Function<DowningReason, Collection<NodeId>> findMembers,
            BiPredicate<NodeId, NodeId> hasClaimed) {
        if (judgement.isLost()) {
            reconnectingUntilNanos = nowNanos + LEASES_AFTER_LATENESS * leaseNanos;
        }
        Map<DowningReason, Collection<NodeId>> found = new EnumMap<>(DowningReason.class);
        SortedSet<NodeId> waiting = new TreeSet<>();
        for (DowningReason reason : DowningReason.values()) {
            Collection<NodeId> members = reason.late == DowningReason.Late.HOLDS_BACK && isLate(nowNanos)
                    ? List.of()
                    : findMembers.apply(reason);
            found.put(reason, members);
            if (reason.turn == DowningReason.Turn.WAITS) {
                waiting.addAll(members);
            }
        }
        removeIfTurnHasCome(nowNanos, waiting, census, judgement, hasClaimed);
        SortedMap<NodeId, Claim.Kind> claims = new TreeMap<>();
        found.forEach((reason, members) -> members.forEach(node -> {
            if (reason.turn == DowningReason.Turn.IGNORES || !waiting.contains(node)) {
                claims.putIfAbsent(node, reason.kind);
            }
        }));
        while (claims.size() > LeaseMessage.MAX_NODES) {
            claims.remove(claims.lastKey());
        }
        return claims;
    }

    /** Returns whether the unreachable members have been the same for long enough to down them. */
    boolean isStable(long nowNanos) {
        boolean isStable = unreachableTimer.isStable(nowNanos) && brokenLinkTimer.isStable(nowNanos);
        return (isStable || faults.disables(DowningRule.STABLE_PERIOD)) && nowNanos - reconnectingUntilNanos >= 0;
    }

    private void removeIfTurnHasCome(
            long nowNanos,
            SortedSet<NodeId> waiting,
            Census census,
            Judgement judgement,
            BiPredicate<NodeId, NodeId> hasClaimed) {
        candidateSinceNanos.keySet().retainAll(waiting);
        if (!waiting.isEmpty()) {
            List<NodeId> order = downingOrder(census);
            order.removeAll(waiting);
            order.removeAll(judgement.victims());
            int turn = order.indexOf(self);
            waiting.removeIf(node -> {
                // Every claimant renews with all members, so a slow decision must not attract more and more of them.
                boolean isTaken = turn >= FIRST_RESPONDERS
                        && order.subList(0, turn).stream().anyMatch(earlier -> hasClaimed.test(earlier, node));
                long delayNanos = turn * (isTaken ? leaseNanos : turnDelayNanos);
                return nowNanos - candidateSinceNanos.computeIfAbsent(node, first -> nowNanos) >= delayNanos
                        && turn >= 0;
            });
        }
    }

    private static List<NodeId> downingOrder(Census census) {
        SortedSet<NodeId> up = census.certain();
        List<NodeId> order = new ArrayList<>(up);
        order.addAll(Split.without(census.settled(), up));
        return order;
    }

    /** Returns whether this node is one of the first {@value #FIRST_RESPONDERS} members in the downing order. */
    boolean isFirstResponder(Census census) {
        SortedSet<NodeId> up = census.certain();
        int position = up.contains(self)
                ? up.headSet(self).size()
                : downingOrder(census).indexOf(self);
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
        private boolean hasReports;

        StabilityTimer(long stableAfterNanos, long nowNanos) {
            this.stableAfterNanos = stableAfterNanos;
            this.lastChangeNanos = nowNanos;
        }

        /** Records the members that are currently reported as unreachable. */
        void update(long nowNanos, SortedSet<NodeId> reported) {
            hasReports = !reported.isEmpty();
            for (NodeId node : reported) {
                if (lastReportedNanos.put(node, nowNanos) == null) {
                    lastChangeNanos = nowNanos;
                }
            }
            lastReportedNanos.values().removeIf(reportedNanos -> nowNanos - reportedNanos >= stableAfterNanos);
        }

        void forgetReports() {
            lastReportedNanos.clear();
        }

        /** Returns whether the period has passed, or no member is reported that would need it. */
        boolean isStable(long nowNanos) {
            return !hasReports || nowNanos - lastChangeNanos >= stableAfterNanos;
        }
    }
}
