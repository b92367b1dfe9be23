package dev.muster.sharding.release;

import dev.muster.membership.swim.MembershipView;
import java.util.Collection;

/** The hash of a member's protocol as a role, which its cluster gossips with it. Members of releases before this one have none: their hash is equal. */
public final class ReleaseRoles {
    /** The prefix of the role for each entity type that a member hosts. On its own, it is the role of a member that hosts none. */
    public static final String HOSTS_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "hosts:";

    private static final String PROTOCOL_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "protocol:";

    private ReleaseRoles() {}

    /** The role of a member with a protocol of this hash. */
    public static String protocolRole(String protocolHash) {
        return PROTOCOL_PREFIX + protocolHash;
    }

    /** The hash of the protocol of a member with these roles; empty if it does not say it. */
    public static String protocolHash(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(PROTOCOL_PREFIX))
                .map(role -> role.substring(PROTOCOL_PREFIX.length()))
                .findFirst()
                .orElse("");
    }

    /**
     * Whether a member with these roles is of the first release. Every member has a role for its data center, so one without any has joined a moment ago,
     * and this node has not heard of it.
     */
    public static boolean predatesProtocolRole(Collection<String> roles) {
        return !roles.isEmpty() && protocolHash(roles).isEmpty();
    }

    /** Whether a member with these roles has another protocol than one with this hash. One that hosts no entities reads nothing, and does not count. */
    public static boolean isOtherRelease(Collection<String> roles, String protocolHash) {
        String memberHash = protocolHash(roles);
        return !memberHash.isEmpty() && !memberHash.equals(protocolHash) && !roles.contains(HOSTS_PREFIX);
    }
}
