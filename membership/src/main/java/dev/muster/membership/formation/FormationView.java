package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a node sees: its contact points, the live nodes with what they are, and since when this is so. */
final class FormationView {
    private static final int MAX_JOIN_NODES = 8;

    private final NodeId self;
    private SortedSet<ContactPoint> contacts = Collections.emptySortedSet();
    private SortedMap<NodeId, AdvertisedState> peers = Collections.emptySortedMap();
    private SortedSet<NodeId> liveContacts = Collections.emptySortedSet();
    private boolean hasLookupResult;
    private long stableSinceNanos;

    FormationView(NodeId self, long nowNanos) {
        this.self = self;
        this.stableSinceNanos = nowNanos;
    }

    /** The source has answered. */
    void updateContacts(long nowNanos, SortedSet<ContactPoint> newContacts) {
        if (!hasLookupResult || !contacts.equals(newContacts)) {
            contacts = new TreeSet<>(newContacts);
            hasLookupResult = true;
            stableSinceNanos = nowNanos;
        }
        updateLiveContacts(nowNanos);
    }

    /** The group is now these nodes, without this one. */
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

    /** Whether the source has answered at all. */
    boolean hasLookupResult() {
        return hasLookupResult;
    }

    /** Whether this node is among its contact points. */
    boolean isSelfContactPoint() {
        return contacts.contains(self.contactPoint());
    }

    /** Whether this node is its only contact point. */
    boolean isSelfOnlyContactPoint() {
        return contacts.size() == 1 && isSelfContactPoint();
    }

    /** Since when the contact points and the live nodes among them have been the same. */
    long stableSinceNanos() {
        return stableSinceNanos;
    }

    /** The contact points. */
    SortedSet<ContactPoint> contacts() {
        return contacts;
    }

    /** The live nodes at contact points, this one included if it is one. */
    SortedSet<NodeId> liveContacts() {
        return liveContacts;
    }

    /** Whether every contact point is one of {@code nodes}. */
    boolean areAllContactsCoveredBy(SortedSet<NodeId> nodes) {
        SortedSet<ContactPoint> missing = new TreeSet<>(contacts);
        nodes.forEach(node -> missing.remove(node.contactPoint()));
        return missing.isEmpty();
    }

    /** The live nodes at contact points that are of the given kind; this node has none here. */
    List<NodeId> liveContactPeersOfKind(AdvertisedState.Kind kind) {
        List<NodeId> found = new ArrayList<>();
        for (NodeId node : liveContacts) {
            AdvertisedState advertisedState = peers.get(node);
            if (advertisedState != null && advertisedState.kind() == kind) {
                found.add(node);
            }
        }
        return found;
    }

    /** Whether a run other than {@code node} is at its address: this one, or one that is seen. */
    boolean hasDifferentNodeAtAddressOf(NodeId node) {
        if (self.contactPoint().equals(node.contactPoint())) {
            return !self.equals(node);
        }
        SortedMap<NodeId, AdvertisedState> peersAtAddress = peers.subMap(
                new NodeId(node.host(), node.port(), Long.MIN_VALUE),
                new NodeId(node.host(), node.port(), Long.MAX_VALUE));
        return !peersAtAddress.isEmpty() && !peersAtAddress.containsKey(node);
    }

    /** Contact points where nobody is seen. */
    List<ContactPoint> missingContacts() {
        SortedSet<ContactPoint> missing = new TreeSet<>(contacts);
        liveContacts.forEach(node -> missing.remove(node.contactPoint()));
        return List.copyOf(missing);
    }

    /** How many nodes are seen, contact points or not, without this one. */
    int peerCount() {
        return peers.size();
    }

    /** How many members of each confirmed cluster are seen, by cluster. */
    SortedMap<Long, Integer> visibleMembersByCluster() {
        SortedMap<Long, Integer> counts = new TreeMap<>(Long::compareUnsigned);
        for (AdvertisedState advertisedState : peers.values()) {
            if (advertisedState.isMember()) {
                counts.merge(advertisedState.clusterId(), 1, Integer::sum);
            }
        }
        return counts;
    }

    /** The confirmed cluster to join: the oldest of those that may act, or else of all; 0 if there is none. */
    long clusterToJoin() {
        long oldest = oldestActiveCluster(Collections.emptySortedSet());
        SortedMap<Long, Integer> all = visibleMembersByCluster();
        return oldest != 0 || all.isEmpty() ? oldest : all.firstKey();
    }

    /** The oldest confirmed cluster of which somebody is seen, none of {@code ignoredNodes}, that may act; 0 if there is none. */
    long oldestActiveCluster(SortedSet<NodeId> ignoredNodes) {
        long oldest = 0;
        for (var peer : peers.entrySet()) {
            AdvertisedState advertisedState = peer.getValue();
            boolean isActive =
                    advertisedState.isMember() && advertisedState.lease() != AdvertisedState.LeaseStatus.NONE;
            if (isActive
                    && !ignoredNodes.contains(peer.getKey())
                    && (oldest == 0 || ClusterIds.isOlder(advertisedState.clusterId(), oldest))) {
                oldest = advertisedState.clusterId();
            }
        }
        return oldest;
    }

    /** Whether a member of the confirmed cluster is seen. */
    boolean hasVisibleMemberOf(long clusterId) {
        return peers.values().stream().anyMatch(advertisedState -> advertisedState.isMemberOf(clusterId));
    }

    /**
     * The cluster of {@code members}: {@code expectedClusterId}, unless none of those that are seen belongs to it. Another run,
     * of another cluster, may listen by now where this node was to join.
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

    /** Whether {@code node} is seen as a member of a confirmed cluster. */
    boolean isConfirmedMember(NodeId node) {
        AdvertisedState advertisedState = peers.get(node);
        return advertisedState != null && advertisedState.isMember();
    }

    /** The lowest members of a confirmed cluster, at most eight. */
    List<NodeId> joinNodesOf(long clusterId) {
        List<NodeId> members = new ArrayList<>();
        peers.forEach((node, advertisedState) -> {
            if (members.size() < MAX_JOIN_NODES && advertisedState.isMemberOf(clusterId)) {
                members.add(node);
            }
        });
        return members;
    }

    /** Any member of any confirmed cluster, or {@code fallback}. */
    NodeId anyMemberOrElse(NodeId fallback) {
        for (var peer : peers.entrySet()) {
            if (peer.getValue().isMember()) {
                return peer.getKey();
            }
        }
        return fallback;
    }
}
