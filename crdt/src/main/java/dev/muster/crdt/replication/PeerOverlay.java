package dev.muster.crdt.replication;

import dev.muster.crdt.causal.Fingerprint;
import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * Selects a node's peers: the members with which it compares its data, from which it fetches the data when it joins, and which must have its data before it stops.
 *
 * <p>In a small cluster, all members are peers. In a large one, the members are hashed onto four rings, each in a
 * different order, and a node's peers are its predecessors and successors on those rings. The resulting graph has short
 * paths, stays connected when some members fail, and changes little when a member joins or leaves. The peer relation is
 * symmetric among members that agree on the membership.
 */
final class PeerOverlay {
    /** Up to this cluster size, every member sends to all others. */
    static final int MAX_FULL_MESH_SIZE = 32;

    private static final int RINGS = 4;

    private PeerOverlay() {}

    static Set<NodeId> selectPeers(NodeId self, SortedMap<NodeId, MemberCapabilities> members) {
        if (members.size() <= MAX_FULL_MESH_SIZE) {
            return members.keySet();
        }
        List<NodeId> others =
                members.keySet().stream().filter(node -> !node.equals(self)).toList();
        Set<NodeId> peers = new TreeSet<>();
        for (int ring = 0; ring < RINGS; ring++) {
            peers.add(Collections.min(others, clockwiseFrom(self, ring)));
            peers.add(Collections.max(others, clockwiseFrom(self, ring)));
        }
        return peers;
    }

    private static Comparator<NodeId> clockwiseFrom(NodeId self, int ring) {
        long ownPosition = Fingerprint.of(ring, self.uid());
        return Comparator.comparing(node -> Fingerprint.of(ring, node.uid()) - ownPosition, Long::compareUnsigned);
    }
}
