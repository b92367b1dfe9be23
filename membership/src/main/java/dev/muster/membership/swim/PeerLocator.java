package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Pings addresses to find nodes that are not yet in the member table. There are three kinds of targets:
 *
 * <ul>
 *   <li>Contact points are pinged whenever no reachable node is known at their address. This heals a partition
 *       regardless of how long it lasted. An address whose node was removed over a minute ago is pinged less often.
 *   <li>Members of the Pekko cluster that SWIM has not seen yet are pinged with exponential backoff.
 *   <li>Unknown nodes that were mentioned in gossip are pinged at most ten times.
 * </ul>
 *
 * <p>Only a few of these pings are sent per protocol period. Not thread safe.
 */
final class PeerLocator {
    /**
     * The limit for each of these: contact points, unknown nodes, pending pings, and address verifications per period.
     */
    static final int MAX_ENTRIES = 256;

    private static final int MAX_PINGS_PER_PERIOD = 8;
    private static final int MAX_PINGS_PER_UNKNOWN_NODE = 10;
    private static final int MAX_BACKOFF_DOUBLINGS = 6;

    private static final long VACATED_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * Once Artery has been connected to an address, it queues frames for it while it reconnects, and discards only one
     * per attempt. Attempts are about six seconds apart, so more frequent pings would pile up in the heap for hours.
     */
    private static final Duration MAX_VACATED_PING_INTERVAL = Duration.ofSeconds(10);

    /** Shortens that interval for nodes on one machine, whose attempts fail at once. */
    private static final int VACATED_PING_PERIODS = 10;

    /**
     * A ping that has not been acknowledged yet.
     *
     * @param expected the node that is expected at the address; its uid is {@link NodeId#ANY_RUN} for a contact point
     * @param knownAtSendTime the node that the member table had at that address when the ping was sent, or null if
     *     there was none
     */
    record PendingPing(NodeId expected, @Nullable NodeId knownAtSendTime) {}

    /** The number of pings sent to a missing member, and the time at which the next one is due. */
    private record RetryState(int pings, long dueNanos) {}

    private final SwimState state;
    private final List<NodeId> contactPoints = new ArrayList<>();

    /** For each contact point that has had a node, when the member table last contained one. */
    private final Map<NodeId, Long> lastOccupiedNanos = new HashMap<>();

    private final Map<NodeId, Long> lastContactPingNanos = new HashMap<>();
    private final Set<NodeId> clusterMembers = new LinkedHashSet<>();
    private final Map<NodeId, RetryState> missingMembers = new LinkedHashMap<>();
    private final Map<NodeId, Integer> unknownNodes = new LinkedHashMap<>();
    private final Map<Long, PendingPing> pendingPings = new LinkedHashMap<>();
    private final Set<NodeId> verifiedThisPeriod = new LinkedHashSet<>();
    private long verifyPeriodStartNanos;
    private int nextContactIndex;
    private long nextRoundNanos;

    PeerLocator(SwimState state, long nowNanos) {
        this.state = state;
        this.nextRoundNanos = nowNanos;
        this.verifyPeriodStartNanos = nowNanos;
    }

    /** Replaces the contact points. Any beyond the first {@link #MAX_ENTRIES}, in sorted order, are ignored. */
    void setContactPoints(long nowNanos, Collection<ContactPoint> points) {
        contactPoints.clear();
        points.stream()
                .map(ContactPoint::anyRun)
                .filter(point -> !MemberTable.isSameAddress(point, state.self.node()))
                .distinct()
                .sorted()
                .limit(MAX_ENTRIES)
                .forEach(contactPoints::add);
        lastOccupiedNanos.keySet().retainAll(contactPoints);
        lastContactPingNanos.keySet().retainAll(contactPoints);
        nextRoundNanos = nowNanos;
    }

    /** Registers a member of the Pekko cluster. It is pinged until it is in the member table or is removed. */
    void addClusterMember(long nowNanos, NodeId member) {
        if (clusterMembers.size() >= MemberTable.MAX_MEMBERS) {
            state.increment(SwimCounter.MEMBERS_REFUSED);
        } else if (clusterMembers.add(member) && state.table.find(member) == null) {
            scheduleRoundIfIdle(nowNanos);
            missingMembers.put(member, new RetryState(0, nowNanos));
        }
    }

    /** Starts pinging a node that was mentioned in gossip but is not in the member table. */
    void addUnknownNode(long nowNanos, NodeId node) {
        if (unknownNodes.size() < MAX_ENTRIES) {
            scheduleRoundIfIdle(nowNanos);
            unknownNodes.putIfAbsent(node, 0);
        } else {
            state.increment(SwimCounter.STRANGERS_REFUSED);
        }
    }

    private void scheduleRoundIfIdle(long nowNanos) {
        if (!hasTargets() && nowNanos - nextRoundNanos > 0) {
            nextRoundNanos = nowNanos;
        }
    }

    void remove(NodeId node) {
        clusterMembers.remove(node);
        missingMembers.remove(node);
        unknownNodes.remove(node);
    }

    boolean isClusterMember(NodeId node) {
        return clusterMembers.contains(node);
    }

    int unknownNodeCount() {
        return unknownNodes.size();
    }

    boolean hasTargets() {
        return !contactPoints.isEmpty() || !missingMembers.isEmpty() || !unknownNodes.isEmpty();
    }

    long nextTickNanos() {
        return nextRoundNanos;
    }

    void tick(long nowNanos) {
        if (!hasTargets() || nowNanos - nextRoundNanos < 0) {
            return;
        }
        nextRoundNanos = nowNanos + state.protocolPeriodNanos;
        missingMembers.keySet().removeIf(this::isKnownOrTombstoned);
        unknownNodes.keySet().removeIf(this::isKnownOrTombstoned);
        int pings = pingMissingMembers(nowNanos) + pingUnknownNodes();
        for (int tries = contactPoints.size(); tries > 0 && pings < MAX_PINGS_PER_PERIOD; tries--) {
            NodeId contact = contactPoints.get(nextContactIndex++ % contactPoints.size());
            MemberState current = state.table.findByAddress(contact);
            if (current != null) {
                lastOccupiedNanos.put(contact, nowNanos);
            }
            if (current == null ? isContactPingDue(nowNanos, contact) : current.status() == Status.UNREACHABLE) {
                ping(contact, contact);
                lastContactPingNanos.put(contact, nowNanos);
                pings++;
            }
        }
    }

    private boolean isContactPingDue(long nowNanos, NodeId contact) {
        Long occupiedNanos = lastOccupiedNanos.get(contact);
        Long pingNanos = lastContactPingNanos.get(contact);
        return occupiedNanos == null
                || pingNanos == null
                || nowNanos - occupiedNanos < VACATED_AFTER_NANOS
                || nowNanos - pingNanos >= vacatedPingIntervalNanos(state.protocolPeriodNanos);
    }

    static long vacatedPingIntervalNanos(long protocolPeriodNanos) {
        return Math.min(MAX_VACATED_PING_INTERVAL.toNanos(), VACATED_PING_PERIODS * protocolPeriodNanos);
    }

    private boolean isKnownOrTombstoned(NodeId node) {
        return state.table.find(node) != null || state.table.findTombstone(node) != null;
    }

    /**
     * Pings the missing members that are due and returns their number. A member that does not respond may be running
     * without SWIM, so the interval doubles up to 64 protocol periods.
     */
    private int pingMissingMembers(long nowNanos) {
        List<NodeId> batch = missingMembers.entrySet().stream()
                .filter(entry -> nowNanos - entry.getValue().dueNanos() >= 0)
                .map(Map.Entry::getKey)
                .limit(MAX_PINGS_PER_PERIOD / 2)
                .toList();
        for (NodeId member : batch) {
            RetryState last = missingMembers.remove(member);
            int pings = last == null ? 1 : last.pings() + 1;
            long delayNanos = Backoff.doubling(state.protocolPeriodNanos, MAX_BACKOFF_DOUBLINGS)
                    .delayNanos(pings);
            missingMembers.put(member, new RetryState(pings, nowNanos + delayNanos));
            ping(member, member);
        }
        return batch.size();
    }

    /**
     * Pings the next unknown nodes in round-robin order and returns their number. A node is dropped after
     * {@link #MAX_PINGS_PER_UNKNOWN_NODE} pings.
     */
    private int pingUnknownNodes() {
        List<NodeId> batch =
                unknownNodes.keySet().stream().limit(MAX_PINGS_PER_PERIOD / 4).toList();
        for (NodeId node : batch) {
            Integer pings = unknownNodes.remove(node);
            if (pings != null && pings + 1 < MAX_PINGS_PER_UNKNOWN_NODE) {
                unknownNodes.put(node, pings + 1);
            }
            ping(node, node);
        }
        return batch.size();
    }

    private void ping(NodeId target, NodeId expected) {
        if (pendingPings.size() == MAX_ENTRIES) {
            pendingPings.remove(pendingPings.keySet().iterator().next());
        }
        long sequence = state.random.nextLong();
        MemberState current = state.table.findByAddress(target);
        pendingPings.put(sequence, new PendingPing(expected, current == null ? null : current.node()));
        state.sendWithoutQueuedGossip(target, new SwimMessage.Ping(sequence, target), List.of(state.self));
    }

    /**
     * Immediately pings the address of {@code candidate}, at which a different uid is known, to find out which node
     * listens there. Each node is verified at most once per protocol period.
     */
    void verifyAddress(long nowNanos, NodeId candidate) {
        if (nowNanos - verifyPeriodStartNanos >= state.protocolPeriodNanos) {
            verifiedThisPeriod.clear();
            verifyPeriodStartNanos = nowNanos;
        }
        if (verifiedThisPeriod.size() < MAX_ENTRIES && verifiedThisPeriod.add(candidate)) {
            ping(candidate.contactPoint().anyRun(), candidate);
        }
    }

    /**
     * Removes and returns the pending ping that a response belongs to, or returns empty if none matches its sequence
     * number and address.
     */
    Optional<PendingPing> completePing(NodeId from, long sequence) {
        PendingPing pendingPing = pendingPings.get(sequence);
        if (pendingPing == null || !MemberTable.isSameAddress(pendingPing.expected(), from)) {
            return Optional.empty();
        }
        pendingPings.remove(sequence);
        return Optional.of(pendingPing);
    }
}
