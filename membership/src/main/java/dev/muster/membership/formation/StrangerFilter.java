package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Hides <i>strangers</i> from formation: nodes with this cluster's name but another store, such as those of a staging
 * cluster at a reused address.
 *
 * <p>Most strangers advertise another store id. A copy of the store has the same id, so a cluster is also foreign if it
 * claims to be recorded while this node's record holds another. Earlier releases advertise neither, and are recognized
 * only when the join handshake fails. A cluster is hidden only while a visible member gives it away, so evidence that
 * was about a reused address ends with the node that had the address.
 */
final class StrangerFilter {
    private final Set<NodeId> reported = new HashSet<>();
    private SortedMap<NodeId, AdvertisedState> peers = Collections.emptySortedMap();

    /** Replaces the live peers, including strangers. */
    void updatePeers(SortedMap<NodeId, AdvertisedState> nextPeers) {
        peers = new TreeMap<>(nextPeers);
    }

    /** Notes nodes that the join handshake has shown to be strangers. */
    void report(Collection<NodeId> strangers) {
        reported.addAll(strangers);
    }

    /** Returns whether a reported stranger is a live member of the given cluster. */
    boolean hasReportedMemberOf(long clusterId) {
        return reported.stream()
                .map(node -> peers.get(node))
                .anyMatch(peer -> peer != null && peer.isMemberOf(clusterId));
    }

    /**
     * Returns the live peers that are not strangers.
     *
     * @param members the members of this node's cluster, which are never strangers
     * @param mayBeRecorded tests whether a cluster id agrees with this node's copy of the record
     */
    SortedMap<NodeId, AdvertisedState> ownPeers(AdvertisedState own, Set<NodeId> members, LongPredicate mayBeRecorded) {
        Set<Long> foreignClusters = new HashSet<>();
        peers.forEach((node, peer) -> {
            if (peer.clusterId() != 0
                    && (reported.contains(node) || (peer.isRecorded() && !mayBeRecorded.test(peer.clusterId())))) {
                foreignClusters.add(peer.clusterId());
            }
        });
        SortedMap<NodeId, AdvertisedState> ownPeers = new TreeMap<>(peers);
        ownPeers.entrySet()
                .removeIf(peer -> !members.contains(peer.getKey())
                        && (own.isStranger(peer.getValue())
                                || foreignClusters.contains(peer.getValue().clusterId())));
        return ownPeers;
    }
}
