package dev.muster.sharding.cluster.placement;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.pekko.Members;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Member;

/**
 * Encodes the {@link TypePlacement} of each type that a member hosts or calls as a cluster role, such as
 * {@code muster:placement:Device:site:/}, and derives from these roles what all members must agree on.
 *
 * <p>Two hosts with different separators would both own one entity, each in another shard. So a member hosts a type
 * only while no older host has another separator. Members never become older, so this holds for as long as it runs.
 */
public final class PlacementRoles {
    private static final String PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "placement:";

    private static final Comparator<Member> OLDEST_FIRST = Comparator.comparingInt(Members::upNumber)
            .thenComparing(member -> member.address().toString());

    private PlacementRoles() {}

    /**
     * Returns the roles of a member that hosts or calls {@code types}.
     *
     * @throws IllegalArgumentException if a type has an invalid placement key
     */
    public static SortedSet<String> toRoles(Collection<EntityType<?>> types) {
        SortedSet<String> roles = new TreeSet<>();
        for (EntityType<?> type : types) {
            TypePlacement placement = TypePlacement.declaredBy(type.type());
            if (!placement.equals(TypePlacement.NONE)) {
                roles.add(PREFIX + type.name() + ":" + placement.group() + ":" + placement.separator());
            }
        }
        return roles;
    }

    /** Returns the placement that a member advertises for a type. */
    public static TypePlacement placementOf(Collection<String> roles, String typeName) {
        return parse(roles).getOrDefault(typeName, TypePlacement.NONE);
    }

    private static Map<String, TypePlacement> parse(Collection<String> roles) {
        Map<String, TypePlacement> placements = new TreeMap<>();
        for (String role : roles) {
            if (role.startsWith(PREFIX)) {
                String[] parts = role.substring(PREFIX.length()).split(":", 3);
                if (parts.length == 3) {
                    placements.put(parts[0], new TypePlacement(parts[1], parts[2]));
                }
            }
        }
        return placements;
    }

    private static String separatorOf(Member member, String typeName) {
        return placementOf(member.getRoles(), typeName).separator();
    }

    /** Returns the members that may get shards of a type, the oldest first. */
    static List<Member> agreeingHosts(Iterable<Member> members, String typeName) {
        List<Member> hosts = hostsByAge(members, typeName);
        String separator = hosts.isEmpty() ? "" : separatorOf(hosts.get(0), typeName);
        return hosts.stream()
                .takeWhile(host -> separatorOf(host, typeName).equals(separator))
                .toList();
    }

    private static List<Member> hostsByAge(Iterable<Member> members, String typeName) {
        return StreamSupport.stream(members.spliterator(), false)
                .filter(member -> TypeRoles.hostsType(member.getRoles(), typeName))
                .sorted(OLDEST_FIRST)
                .toList();
    }

    /**
     * Returns a type and those that are placed with it: the types that its youngest host has in the same group, if the
     * same members host them.
     */
    static SortedSet<String> typesPlacedWith(Iterable<Member> members, String typeName) {
        SortedSet<String> types = new TreeSet<>(Set.of(typeName));
        List<Member> hosts = agreeingHosts(members, typeName);
        if (!hosts.isEmpty()) {
            Map<String, TypePlacement> placements =
                    parse(hosts.get(hosts.size() - 1).getRoles());
            String group = placements.getOrDefault(typeName, TypePlacement.NONE).group();
            placements.forEach((other, placement) -> {
                if (!group.isEmpty()
                        && placement.group().equals(group)
                        && agreeingHosts(members, other).equals(hosts)) {
                    types.add(other);
                }
            });
        }
        return types;
    }

    /** Returns why a member that is up must not use one of its types, or empty if it may. */
    public static Optional<String> findConflict(Iterable<Member> members, Member self, String typeName) {
        String separator = separatorOf(self, typeName);
        for (Member member : members) {
            if (OLDEST_FIRST.compare(member, self) >= 0) {
                continue;
            }
            String address = ConsistentHashAllocation.hostAndPort(member.address());
            String other = separatorOf(member, typeName);
            if (TypeRoles.parse(member.getRoles()).containsKey(typeName) && !other.equals(separator)) {
                return Optional.of("the member " + address + " places " + typeName + " by "
                        + TypePlacement.describe(other) + ", but this node by " + TypePlacement.describe(separator)
                        + ", so both would run the same entities. Use the same @PlacementKey, or first stop the members"
                        + " that have the other one");
            }
        }
        return Optional.empty();
    }
}
