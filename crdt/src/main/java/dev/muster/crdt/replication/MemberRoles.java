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
    private final Supplier<Map<NodeId, Set<String>>> view;
    private final Map<NodeId, Abilities> known = new HashMap<>();
    private boolean areMissing;

    /** The view gives the roles of those who are members now. */
    public MemberRoles(Supplier<Map<NodeId, Set<String>>> view) {
        this.view = view;
    }

    SortedMap<NodeId, Abilities> of(Set<NodeId> members) {
        view.get().forEach((node, roles) -> known.computeIfAbsent(node, added -> Abilities.of(roles)));
        known.keySet().retainAll(members);
        areMissing = known.size() < members.size();
        SortedMap<NodeId, Abilities> all = new TreeMap<>();
        members.forEach(node -> all.put(node, known.getOrDefault(node, Abilities.PRESUMED)));
        return all;
    }

    /** Whether some were presumed the last time, and the view has them now. */
    boolean haveArrived(Set<NodeId> members) {
        return areMissing
                && view.get().keySet().stream().anyMatch(node -> members.contains(node) && !known.containsKey(node));
    }
}
