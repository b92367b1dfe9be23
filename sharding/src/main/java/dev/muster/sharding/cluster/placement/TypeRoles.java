package dev.muster.sharding.cluster.placement;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Encodes the entity types that a member hosts as cluster roles, which Pekko gossips: {@code muster:hosts:Cart}, or
 * {@code muster:remembers:Cart} for a type with {@link Remember#ENTITIES}, a setting that the type's coordinator needs.
 *
 * <p>A member that hosts no types has the role with an empty type name. A member with none of these roles is a
 * plain Pekko application, and is assumed to host every type.
 */
public final class TypeRoles {
    private static final String HOSTS_PREFIX = ReleaseRoles.HOSTS_PREFIX;
    private static final String REMEMBERS_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "remembers:";

    private TypeRoles() {}

    /** Returns the roles to add to {@code pekko.cluster.roles} on a member that hosts {@code types}. */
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

    /** Returns the names of the entity types that the roles advertise, each with its {@link Remember} setting. */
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

    public static boolean hostsType(Collection<String> roles, String typeName) {
        return roles.contains(HOSTS_PREFIX + typeName)
                || roles.contains(REMEMBERS_PREFIX + typeName)
                || roles.stream().noneMatch(role -> role.startsWith(HOSTS_PREFIX) || role.startsWith(REMEMBERS_PREFIX));
    }
}
