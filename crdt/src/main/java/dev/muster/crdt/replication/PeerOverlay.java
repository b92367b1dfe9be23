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
 * To whom a node sends changes: its peers. In a small cluster these are all members. In a large one the members stand on four rings, in another
 * order on each, and the peers are those next to it. Such a graph has short paths, stays connected when some fail, and changes in few places
 * when a member comes or goes. Members that agree on who is there are each other's peers.
 */
final class PeerOverlay {
    /** Up to so many members, each sends to all. */
    static final int MAX_FULL_MESH_SIZE = 32;

    private static final int RINGS = 4;

    private PeerOverlay() {}

    /** All members, too, if one of them would not pass changes on. */
    static Set<NodeId> selectPeers(NodeId self, SortedMap<NodeId, MemberCapabilities> members) {
        if (members.size() <= MAX_FULL_MESH_SIZE || !members.values().stream().allMatch(MemberCapabilities::canRelay)) {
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
