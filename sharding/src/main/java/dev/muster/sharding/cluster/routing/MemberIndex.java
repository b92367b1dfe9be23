package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;

/** Looks up the members of one cluster state in constant time, as is needed for each control message. Immutable. */
final class MemberIndex {
    static final MemberIndex EMPTY = new MemberIndex(new Object(), List.of());

    /** Pekko's set of members, which it replaces whenever one of them changes. */
    private final Object source;

    private final Map<NodeId, Set<String>> rolesById = new LinkedHashMap<>();
    private final Map<String, NodeId> idsByAddress = new HashMap<>();

    private MemberIndex(Object source, Iterable<Member> members) {
        this.source = source;
        for (Member member : members) {
            NodeId id = ShardingNode.idOf(member.uniqueAddress());
            rolesById.put(id, member.getRoles());
            idsByAddress.putIfAbsent(id.address(), id);
        }
    }

    /** Returns the index of a state, which is this one if the members are the same. */
    @SuppressWarnings("ReferenceEquality") // Comparing the sets would cost as much as the index saves.
    MemberIndex updatedTo(CurrentClusterState state) {
        return source == state.members() ? this : new MemberIndex(state.members(), state.getMembers());
    }

    Collection<NodeId> ids() {
        return Collections.unmodifiableSet(rolesById.keySet());
    }

    Optional<NodeId> findAt(String address) {
        return Optional.ofNullable(idsByAddress.get(address));
    }

    /** Returns no roles for a node that is not a member. */
    Set<String> rolesOf(NodeId node) {
        return rolesById.getOrDefault(node, Set.of());
    }
}
