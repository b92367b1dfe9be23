package dev.muster.crdt.replication;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node's place in the tree along which a large cluster passes on its changes, so that each member receives a change
 * once. As in Plumtree (Leitão, Pereira and Rodrigues 2007), summaries between {@linkplain PeerOverlay peers} repair
 * what the tree has missed. Unlike there, every member derives the tree from the membership, without any message.
 *
 * @param parent null at the root
 */
@Pure
record RelayTree(@Nullable NodeId parent, List<NodeId> children) {
    private static final int FAN_OUT = 8;

    /**
     * Lays out the members as a heap in node order. The doubtful ones come last, so that no other member depends on one.
     *
     * @param members includes {@code self}
     * @param isDoubtful whether a member is suspected, unreachable or leaving
     */
    static RelayTree of(NodeId self, Collection<NodeId> members, Predicate<NodeId> isDoubtful) {
        List<NodeId> heap = members.stream()
                .sorted(Comparator.comparing(isDoubtful::test).thenComparing(Comparator.naturalOrder()))
                .toList();
        int own = heap.indexOf(self);
        int firstChild = Math.min(heap.size(), own * FAN_OUT + 1);
        return new RelayTree(
                own == 0 ? null : heap.get((own - 1) / FAN_OUT),
                heap.subList(firstChild, Math.min(heap.size(), firstChild + FAN_OUT)));
    }
}
