package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterIds;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node's view of its surroundings during formation: the discovered contact points, the live peers with their
 * advertised states, and how long the live contact points have been stable.
 */
final class FormationView {
    static final int MAX_JOIN_NODES = 8;

    private final NodeId self;
    private SortedSet<ContactPoint> contacts = Collections.emptySortedSet();
    private SortedMap<NodeId, AdvertisedState> peers = Collections.emptySortedMap();
    private SortedSet<NodeId> liveContacts = Collections.emptySortedSet();
    private boolean hasLookupResult;
    private long stableSinceNanos;
    private @Nullable NodeId earlierReleaseNode;
    private long earlierReleaseHeardNanos;

    FormationView(NodeId self, long nowNanos) {
        this.self = self;
        this.stableSinceNanos = nowNanos;
    }

    void updateContacts(long nowNanos, SortedSet<ContactPoint> newContacts) {
        if (!hasLookupResult || !contacts.equals(newContacts)) {
            contacts = new TreeSet<>(newContacts);
            hasLookupResult = true;
            stableSinceNanos = nowNanos;
        }
        updateLiveContacts(nowNanos);
    }

    /** Replaces the live peers with those that the failure detector reports, ignoring this node. */
    void updatePeers(long nowNanos, SortedMap<NodeId, AdvertisedState> newPeers) {
        peers = new TreeMap<>(newPeers);
        peers.remove(self);
        updateLiveContacts(nowNanos);
    }

    private void updateLiveContacts(long nowNanos) {
        SortedSet<NodeId> newLiveContacts = new TreeSet<>();
        peers.forEach((node, advertisedState) -> {
            if (advertisedState.kind() != AdvertisedState.Kind.OUT && contacts.contains(node.contactPoint())) {
                newLiveContacts.add(node);
            }
        });
        if (isSelfContactPoint()) {
            newLiveContacts.add(self);
        }
        if (!newLiveContacts.equals(liveContacts)) {
            liveContacts = newLiveContacts;
            stableSinceNanos = nowNanos;
        }
    }

    /** Returns whether at least one lookup of contact points has succeeded. */
    boolean hasLookupResult() {
        return hasLookupResult;
    }

    /** Returns whether this node is one of its own contact points. */
    boolean isSelfContactPoint() {
        return contacts.contains(self.contactPoint());
    }

    /** Returns whether this node is its own only contact point. */
    boolean isSelfOnlyContactPoint() {
        return contacts.size() == 1 && isSelfContactPoint();
    }

    /** Returns the time of the last change to the contact points or to the live nodes among them. */
    long stableSinceNanos() {
        return stableSinceNanos;
    }

    NodeId self() {
        return self;
    }

    SortedSet<ContactPoint> contacts() {
        return contacts;
    }

    /**
     * Returns the live nodes at contact point addresses, including this node if it is a contact point. Nodes that have
     * left a cluster are excluded.
     */
    SortedSet<NodeId> liveContacts() {
        return liveContacts;
    }

    /** Returns whether every contact point is the address of one of the given nodes. */
    boolean areAllContactsCoveredBy(SortedSet<NodeId> nodes) {
        return contactsWithout(nodes).isEmpty();
    }

    /** Returns the live contact points, other than this node, that advertise the given kind of state. */
    List<NodeId> liveContactPeersOfKind(AdvertisedState.Kind kind) {
        return liveContacts.stream()
                .filter(node -> advertises(node, peer -> peer.kind() == kind))
                .toList();
    }

    /**
     * Returns whether the address of {@code node} is occupied by a node with a different uid, which may be this node or
     * a live peer.
     */
    boolean hasDifferentNodeAtAddressOf(NodeId node) {
        if (self.contactPoint().equals(node.contactPoint())) {
            return !self.equals(node);
        }
        SortedMap<NodeId, AdvertisedState> peersAtAddress = peers.subMap(
                new NodeId(node.host(), node.port(), Long.MIN_VALUE),
                new NodeId(node.host(), node.port(), Long.MAX_VALUE));
        return !peersAtAddress.isEmpty() && !peersAtAddress.containsKey(node);
    }

    /** Returns the contact points at which no live node is visible. */
    SortedSet<ContactPoint> missingContacts() {
        return contactsWithout(liveContacts);
    }

    private SortedSet<ContactPoint> contactsWithout(SortedSet<NodeId> nodes) {
        SortedSet<ContactPoint> missing = new TreeSet<>(contacts);
        nodes.forEach(node -> missing.remove(node.contactPoint()));
        return missing;
    }

    /** Returns the number of visible members of each confirmed cluster by cluster id, oldest cluster first. */
    SortedMap<Long, Integer> visibleMembersByCluster() {
        SortedMap<Long, Integer> counts = new TreeMap<>(Long::compareUnsigned);
        for (AdvertisedState advertisedState : peers.values()) {
            if (advertisedState.isMember()) {
                counts.merge(advertisedState.clusterId(), 1, Integer::sum);
            }
        }
        return counts;
    }

    /**
     * Returns the id of the confirmed cluster to join: the oldest active one, or the oldest of all if none is active.
     * Returns 0 if no confirmed cluster is visible.
     */
    long clusterToJoin() {
        long oldest = oldestActiveCluster(Collections.emptySortedSet(), any -> true);
        SortedMap<Long, Integer> all = visibleMembersByCluster();
        return oldest != 0 || all.isEmpty() ? oldest : all.firstKey();
    }

    /**
     * Returns the id of the oldest active cluster, or 0 if there is none. A confirmed cluster is active if a visible
     * member outside {@code ignoredNodes} passes {@code counts} and may hold a lease.
     */
    long oldestActiveCluster(SortedSet<NodeId> ignoredNodes, Predicate<AdvertisedState> counts) {
        long oldest = 0;
        for (var peer : peers.entrySet()) {
            AdvertisedState advertisedState = peer.getValue();
            boolean isActive =
                    advertisedState.isMember() && advertisedState.lease() != AdvertisedState.LeaseStatus.NONE;
            if (isActive
                    && !ignoredNodes.contains(peer.getKey())
                    && counts.test(advertisedState)
                    && (oldest == 0 || ClusterIds.isOlder(advertisedState.clusterId(), oldest))) {
                oldest = advertisedState.clusterId();
            }
        }
        return oldest;
    }

    /** Returns the state of a peer that has found its cluster in the record of its store, if that cluster matches. */
    Optional<AdvertisedState> findRecordedPeer(LongPredicate isCluster) {
        return peers.values().stream()
                .filter(peer -> peer.isRecorded() && isCluster.test(peer.clusterId()))
                .findFirst();
    }

    /**
     * Returns the id of the cluster that {@code members} belong to. This is {@code expectedClusterId}, unless the
     * visible members advertise only other ids. That can happen if a node of another cluster took over the address
     * through which this node was joining.
     */
    long resolveClusterId(SortedSet<NodeId> members, long expectedClusterId) {
        SortedSet<Long> advertisedIds = new TreeSet<>(Long::compareUnsigned);
        for (NodeId member : members) {
            AdvertisedState advertisedState = peers.get(member);
            if (advertisedState != null && advertisedState.isMember()) {
                advertisedIds.add(advertisedState.clusterId());
            }
        }
        return advertisedIds.isEmpty() || advertisedIds.contains(expectedClusterId)
                ? expectedClusterId
                : advertisedIds.first();
    }

    /** Returns whether {@code node} is a live peer whose state passes the test. */
    boolean advertises(NodeId node, Predicate<AdvertisedState> test) {
        AdvertisedState state = peers.get(node);
        return state != null && test.test(state);
    }

    void onEarlierReleaseHeard(long nowNanos, NodeId node) {
        earlierReleaseNode = node;
        earlierReleaseHeardNanos = nowNanos;
    }

    /** Returns the node of an earlier release that has last sent a frame, if it did so within {@code period}. */
    @Nullable
    NodeId findNodeOfEarlierRelease(long nowNanos, Duration period) {
        return nowNanos - earlierReleaseHeardNanos < period.toNanos() ? earlierReleaseNode : null;
    }

    Set<NodeId> peers() {
        return peers.keySet();
    }

    /** Returns up to eight visible members of a confirmed cluster, those with the lowest addresses. */
    List<NodeId> joinNodesOf(long clusterId) {
        return membersOf(clusterId).stream().limit(MAX_JOIN_NODES).toList();
    }

    /** Returns all visible members of a confirmed cluster, in address order. */
    List<NodeId> membersOf(long clusterId) {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().isMemberOf(clusterId))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns a visible member of any confirmed cluster, or {@code fallback} if there is none. */
    NodeId anyMemberOrElse(NodeId fallback) {
        for (var peer : peers.entrySet()) {
            if (peer.getValue().isMember()) {
                return peer.getKey();
            }
        }
        return fallback;
    }
}
