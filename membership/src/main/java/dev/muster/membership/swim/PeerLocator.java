package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Nodes that are to be found: the contact points, for as long as no node is known to be alive there; members of the cluster
 * that are not known yet; and strangers, of which something was heard. They are pinged, a few each period, until they answer,
 * strangers ten times at most. Contact points whose node is gone are pinged again, so that a partition heals however long
 * it was. Not thread safe.
 */
final class PeerLocator {
    /** The most contact points, the most strangers, the most questions that are open. */
    static final int MAX_ENTRIES = 256;

    private static final int MAX_PINGS_PER_PERIOD = 8;
    private static final int MAX_PINGS_PER_UNKNOWN_NODE = 10;
    private static final int MAX_BACKOFF_DOUBLINGS = 6;

    /**
     * A question to an address.
     *
     * @param expected whom it looks for
     * @param knownAtSendTime which run was held there when it was asked; null for none
     */
    record PendingPing(NodeId expected, @Nullable NodeId knownAtSendTime) {}

    /** How often a missing member was pinged, and when it is its turn again. */
    private record RetryState(int pings, long dueNanos) {}

    private final SwimState state;
    private final List<NodeId> contactPoints = new ArrayList<>();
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

    /** Replaces the contact points; those beyond {@link #MAX_ENTRIES} are left out. */
    void setContactPoints(long nowNanos, Collection<ContactPoint> points) {
        contactPoints.clear();
        points.stream()
                .map(ContactPoint::anyRun)
                .filter(point -> !MemberTable.isSameAddress(point, state.self.node()))
                .distinct()
                .sorted()
                .limit(MAX_ENTRIES)
                .forEach(contactPoints::add);
        nextRoundNanos = nowNanos;
    }

    /** The cluster knows this member: it is looked for until it is found or removed. */
    void addClusterMember(long nowNanos, NodeId member) {
        if (clusterMembers.size() >= MemberTable.MAX_MEMBERS) {
            state.increment(SwimCounter.MEMBERS_REFUSED);
        } else if (clusterMembers.add(member) && state.table.find(member) == null) {
            scheduleRoundIfIdle(nowNanos);
            missingMembers.put(member, new RetryState(0, nowNanos));
        }
    }

    /** Looks for a node of which something was heard. */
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
            if (current == null || current.status() == Status.UNREACHABLE) {
                ping(contact, contact);
                pings++;
            }
        }
    }

    private boolean isKnownOrTombstoned(NodeId node) {
        return state.table.find(node) != null || state.table.findTombstone(node) != null;
    }

    /** A member that does not answer may run without SWIM: it is pinged ever more rarely, at last every 64 periods. */
    private int pingMissingMembers(long nowNanos) {
        List<NodeId> batch = missingMembers.entrySet().stream()
                .filter(entry -> nowNanos - entry.getValue().dueNanos() >= 0)
                .map(Map.Entry::getKey)
                .limit(MAX_PINGS_PER_PERIOD / 2)
                .toList();
        for (NodeId member : batch) {
            RetryState last = missingMembers.remove(member);
            int pings = last == null ? 1 : last.pings() + 1;
            long periods = 1L << Math.min(pings - 1, MAX_BACKOFF_DOUBLINGS);
            missingMembers.put(member, new RetryState(pings, nowNanos + periods * state.protocolPeriodNanos));
            ping(member, member);
        }
        return batch.size();
    }

    /** Those that were pinged go behind the others, until each has had its number of turns. */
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
     * Asks, at once, who listens at the address of a run that something was heard of while another is known there; once a
     * period for each.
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

    /** The question that {@code from} answers; empty when it answers none of this node's. */
    Optional<PendingPing> completePing(NodeId from, long sequence) {
        PendingPing pendingPing = pendingPings.get(sequence);
        if (pendingPing == null || !MemberTable.isSameAddress(pendingPing.expected(), from)) {
            return Optional.empty();
        }
        pendingPings.remove(sequence);
        return Optional.of(pendingPing);
    }
}
