package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Recognizes <i>strangers</i>: nodes with this cluster's name but another store, such as those of a staging cluster at
 * a reused address. SWIM and formation both ignore the nodes that this class names.
 *
 * <p>Most strangers advertise another store id. A copy of the store has the same id, so a node is also a stranger if
 * the record holds another cluster than its own. One that gives away neither is reported by the join handshake. A
 * whole cluster is hidden only while a visible member gives it away, so evidence that was about a reused address ends
 * with the node that had the address.
 */
public final class Strangers {
    private final Set<NodeId> reported = new HashSet<>();
    private SortedMap<NodeId, AdvertisedState> peers = Collections.emptySortedMap();

    /** Names what gives a stranger away, and the id of its store or cluster, which all of its peers share. */
    public record Evidence(long foreignId, String description) {}

    Strangers() {}

    /** Compares two advertised states, and returns the evidence if {@code peer} is a stranger. Thread safe. */
    public static Optional<Evidence> recognize(AdvertisedState own, AdvertisedState peer) {
        if (own.storeId() != 0 && peer.storeId() != 0 && own.storeId() != peer.storeId()) {
            return Optional.of(new Evidence(peer.storeId(), "another store"));
        } else if (own.isRecorded() && peer.clusterId() != 0 && peer.clusterId() != own.clusterId()) {
            return Optional.of(new Evidence(peer.clusterId(), "is not in the cluster record of this node's store"));
        }
        return Optional.empty();
    }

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
     * Returns the live peers that are not strangers. A node that has a cluster does not read the record again, so only
     * one without a cluster compares it.
     *
     * @param members the members of this node's cluster, which are never strangers
     * @param mayBeRecorded tests whether a cluster id agrees with this node's copy of the record
     */
    SortedMap<NodeId, AdvertisedState> ownPeers(AdvertisedState own, Set<NodeId> members, LongPredicate mayBeRecorded) {
        Set<Long> foreignClusters = new HashSet<>();
        peers.forEach((node, peer) -> {
            boolean isInOtherRecord =
                    own.clusterId() == 0 && peer.isRecorded() && !mayBeRecorded.test(peer.clusterId());
            if (peer.clusterId() != 0 && (isInOtherRecord || reported.contains(node))) {
                foreignClusters.add(peer.clusterId());
            }
        });
        SortedMap<NodeId, AdvertisedState> ownPeers = new TreeMap<>();
        peers.forEach((node, peer) -> {
            if (members.contains(node)
                    || (recognize(own, peer).isEmpty() && !foreignClusters.contains(peer.clusterId()))) {
                ownPeers.put(node, peer);
            }
        });
        return ownPeers;
    }
}
