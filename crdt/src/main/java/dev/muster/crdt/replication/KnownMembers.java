package dev.muster.crdt.replication;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An immutable record of the current and the departed members, derived from membership events. Downing is irreversible,
 * so a downed node counts as departed even before it is removed.
 *
 * @param current the nodes that have joined and not departed
 * @param departed the most recently departed nodes, at most {@value #MAX_DEPARTED}, so that late events and data from
 *     them can be ignored
 */
public record KnownMembers(SortedSet<NodeId> current, Set<NodeId> departed) {
    static final int MAX_DEPARTED = 1024;

    public static final KnownMembers EMPTY = new KnownMembers(Collections.emptySortedSet(), Set.of());

    public KnownMembers updatedWith(MembershipEvent event) {
        boolean isDeparture = event instanceof MembershipEvent.Downed || event instanceof MembershipEvent.Removed;
        if (isDeparture ? departed.contains(event.node()) : current.contains(event.node())) {
            return this;
        }
        SortedSet<NodeId> nextCurrent = new TreeSet<>(current);
        Set<NodeId> nextDeparted = new LinkedHashSet<>(departed);
        if (isDeparture) {
            nextCurrent.remove(event.node());
            nextDeparted.add(event.node());
            if (nextDeparted.size() > MAX_DEPARTED) {
                nextDeparted.remove(nextDeparted.iterator().next());
            }
        } else if (!departed.contains(event.node())) {
            nextCurrent.add(event.node());
        }
        return new KnownMembers(
                Collections.unmodifiableSortedSet(nextCurrent), Collections.unmodifiableSet(nextDeparted));
    }
}
