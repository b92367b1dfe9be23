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
final class Overlay {
    /** Up to so many members, each sends to all. */
    static final int MOST_DIRECT = 32;

    private static final int RINGS = 4;

    private Overlay() {}

    /** All members, too, if one of them would not pass changes on. */
    static Set<NodeId> peers(NodeId self, SortedMap<NodeId, Abilities> members) {
        if (members.size() <= MOST_DIRECT || !members.values().stream().allMatch(Abilities::relays)) {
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
        long own = Fingerprint.of(ring, self.uid());
        return Comparator.comparing(node -> Fingerprint.of(ring, node.uid()) - own, Long::compareUnsigned);
    }
}
