package dev.muster.crdt.replication;

import dev.muster.membership.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Looks up what members can do. Pekko's view, which has their roles, may lag behind the events. Not thread safe: an actor owns it. */
public final class MemberRoles {
    private final Supplier<Map<NodeId, Set<String>>> rolesSupplier;
    private final Map<NodeId, MemberCapabilities> cache = new HashMap<>();
    private boolean hasUnknownRoles;

    /** The view gives the roles of those who are members now. */
    public MemberRoles(Supplier<Map<NodeId, Set<String>>> rolesSupplier) {
        this.rolesSupplier = rolesSupplier;
    }

    SortedMap<NodeId, MemberCapabilities> capabilitiesOf(Set<NodeId> members) {
        rolesSupplier
                .get()
                .forEach((node, roles) -> cache.computeIfAbsent(node, added -> MemberCapabilities.fromRoles(roles)));
        cache.keySet().retainAll(members);
        hasUnknownRoles = cache.size() < members.size();
        SortedMap<NodeId, MemberCapabilities> all = new TreeMap<>();
        members.forEach(node -> all.put(node, cache.getOrDefault(node, MemberCapabilities.PRESUMED)));
        return all;
    }

    /** Whether some were presumed the last time, and the view has them now. */
    boolean haveMissingRolesArrived(Set<NodeId> members) {
        return hasUnknownRoles
                && rolesSupplier.get().keySet().stream()
                        .anyMatch(node -> members.contains(node) && !cache.containsKey(node));
    }
}
