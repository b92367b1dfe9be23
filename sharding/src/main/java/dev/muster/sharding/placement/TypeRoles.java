package dev.muster.sharding.placement;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.release.ReleaseRoles;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which entity types a member hosts, as roles, which its cluster gossips with it: {@code muster:hosts:Cart}, or {@code muster:remembers:Cart} for a
 * type with {@link Remember#ENTITIES}, which its coordinator has to know. A member that hosts none has a role without a name. One without any such
 * role is of a release that did not say it yet, and hosts the types of all others.
 */
public final class TypeRoles {
    private static final String HOSTS_PREFIX = ReleaseRoles.HOSTS_PREFIX;
    private static final String REMEMBERS_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "remembers:";

    private TypeRoles() {}

    /** The roles of a member that hosts {@code types}: they belong into {@code pekko.cluster.roles}. */
    public static SortedSet<String> toRoles(Collection<EntityType<?>> types) {
        SortedSet<String> roles = new TreeSet<>();
        for (EntityType<?> type : types) {
            roles.add(
                    (type.settings().remember() == Remember.ENTITIES ? REMEMBERS_PREFIX : HOSTS_PREFIX) + type.name());
        }
        if (roles.isEmpty()) {
            roles.add(HOSTS_PREFIX);
        }
        return Collections.unmodifiableSortedSet(roles);
    }

    /** The entity types that a member with {@code roles} says it hosts, by name. */
    public static SortedMap<String, Remember> parse(Collection<String> roles) {
        SortedMap<String, Remember> types = new TreeMap<>();
        for (String role : roles) {
            if (role.startsWith(REMEMBERS_PREFIX)) {
                types.put(role.substring(REMEMBERS_PREFIX.length()), Remember.ENTITIES);
            } else if (role.startsWith(HOSTS_PREFIX) && !role.equals(HOSTS_PREFIX)) {
                types.put(role.substring(HOSTS_PREFIX.length()), Remember.NOTHING);
            }
        }
        return Collections.unmodifiableSortedMap(types);
    }

    /** Whether a member with {@code roles} hosts a type. */
    public static boolean hostsType(Collection<String> roles, String typeName) {
        return roles.contains(HOSTS_PREFIX + typeName)
                || roles.contains(REMEMBERS_PREFIX + typeName)
                || roles.stream().noneMatch(role -> role.startsWith(HOSTS_PREFIX) || role.startsWith(REMEMBERS_PREFIX));
    }
}
