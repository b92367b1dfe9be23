package dev.muster.crdt.replication;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which incarnations are members now, and which were and are gone for good: an immutable value that follows the membership
 * events. Downing is irreversible, so a downed node counts as gone before it is removed.
 *
 * @param current joined and not gone
 * @param departed the latest to go, at most {@value #MAX_DEPARTED}; late data of theirs is removed on sight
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
