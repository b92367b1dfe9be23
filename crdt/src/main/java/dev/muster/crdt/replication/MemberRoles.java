package dev.muster.crdt.replication;

import dev.muster.membership.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Looks up and caches the capabilities of members. The roles come from Pekko's cluster state, which can lag behind the
 * membership events. Not thread safe; only the replicator actor uses it.
 */
public final class MemberRoles {
    private final Supplier<Map<NodeId, Set<String>>> rolesSupplier;
    private final Map<NodeId, MemberCapabilities> cache = new HashMap<>();
    private boolean hasUnknownRoles;

    /** Creates a lookup whose supplier returns the roles of the current members. */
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

    boolean hasUnknownRoles() {
        return hasUnknownRoles;
    }

    /** Returns whether roles are now available for a member whose capabilities were presumed in the previous lookup. */
    boolean haveMissingRolesArrived(Set<NodeId> members) {
        return hasUnknownRoles
                && rolesSupplier.get().keySet().stream()
                        .anyMatch(node -> members.contains(node) && !cache.containsKey(node));
    }
}
