package dev.muster.sharding.cluster.placement;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Encodes a member's weight and zone as cluster roles, which Pekko gossips: {@code muster-weight-3},
 * {@code muster-zone-eu-1a}. Without these roles, a member has weight 1 and no zone.
 */
public final class HostRoles {
    private static final String WEIGHT_PREFIX = "muster-weight-";
    private static final String ZONE_PREFIX = "muster-zone-";

    private HostRoles() {}

    public static SortedSet<String> toRoles(PlacementHost host) {
        SortedSet<String> roles = new TreeSet<>();
        if (host.weight() != 1) {
            roles.add(WEIGHT_PREFIX + host.weight());
        }
        if (!host.zone().isEmpty()) {
            roles.add(ZONE_PREFIX + host.zone());
        }
        return Collections.unmodifiableSortedSet(roles);
    }

    /**
     * Builds a host from a member's address and roles. Unrelated roles are ignored.
     *
     * @throws IllegalArgumentException if the roles contain two weights, two zones or an invalid value
     */
    public static PlacementHost parse(String address, Collection<String> roles) {
        String weight = singleValue(WEIGHT_PREFIX, roles, "1");
        if (!weight.matches("[1-9][0-9]{0,2}")) {
            throw new IllegalArgumentException("the role " + WEIGHT_PREFIX
                    + " must end in a number between 1 and 100, was " + WEIGHT_PREFIX + weight);
        }
        return new PlacementHost(address, Integer.parseInt(weight), singleValue(ZONE_PREFIX, roles, ""));
    }

    public static boolean isWeightOrZoneRole(String role) {
        return role.startsWith(WEIGHT_PREFIX) || role.startsWith(ZONE_PREFIX);
    }

    private static String singleValue(String prefix, Collection<String> roles, String defaultValue) {
        List<String> values = roles.stream()
                .filter(role -> role.startsWith(prefix))
                .distinct()
                .sorted()
                .toList();
        if (values.size() > 1) {
            throw new IllegalArgumentException("a member must have at most one role " + prefix + ", had " + values);
        }
        return values.isEmpty() ? defaultValue : values.get(0).substring(prefix.length());
    }
}
