package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A cluster in two parts, as one of them sees it.
 *
 * @param census all members
 * @param unreachable those on the other side
 */
public record Split(Census census, SortedSet<NodeId> unreachable) {
    /** Copies the nodes. */
    public Split {
        unreachable = Collections.unmodifiableSortedSet(new TreeSet<>(unreachable));
    }

    /** Those on this side. Who is down is on no side. */
    public SortedSet<NodeId> reachable() {
        return without(census.present(), unreachable);
    }

    /** Those of {@code nodes} that are not among {@code others}. */
    public static SortedSet<NodeId> without(SortedSet<NodeId> nodes, SortedSet<NodeId> others) {
        SortedSet<NodeId> difference = new TreeSet<>(nodes);
        difference.removeAll(others);
        return difference;
    }

    /** Those of {@code nodes} that are among {@code others}, too. */
    public static SortedSet<NodeId> among(SortedSet<NodeId> nodes, SortedSet<NodeId> others) {
        SortedSet<NodeId> intersection = new TreeSet<>(nodes);
        intersection.retainAll(others);
        return intersection;
    }
}
