package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A network partition as seen from one of its two sides.
 *
 * @param census all members, on both sides
 * @param unreachable the members on the other side
 */
public record Split(Census census, SortedSet<NodeId> unreachable) {
    /** Creates a partition with an unmodifiable copy of {@code unreachable}. */
    public Split {
        unreachable = Collections.unmodifiableSortedSet(new TreeSet<>(unreachable));
    }

    /** Returns a new set of the members on this side. Downed members are not included. */
    public SortedSet<NodeId> reachable() {
        return without(census.present(), unreachable);
    }

    /** Returns the set difference: a new set of the elements of {@code nodes} that are not in {@code others}. */
    public static SortedSet<NodeId> without(SortedSet<NodeId> nodes, SortedSet<NodeId> others) {
        SortedSet<NodeId> difference = new TreeSet<>(nodes);
        difference.removeAll(others);
        return difference;
    }

    /** Returns the intersection: a new set of the elements of {@code nodes} that are also in {@code others}. */
    public static SortedSet<NodeId> among(SortedSet<NodeId> nodes, SortedSet<NodeId> others) {
        SortedSet<NodeId> intersection = new TreeSet<>(nodes);
        intersection.retainAll(others);
        return intersection;
    }
}
