package dev.muster.sharding.cluster.release;

import dev.muster.membership.swim.MembershipView;
import java.util.Collection;

/** The cluster roles with which a member advertises its protocol hash and the code of its event-sourced types. */
public final class ReleaseRoles {
    /**
     * The prefix of the role for each entity type that a member hosts. The prefix alone is the role of a member that
     * hosts none.
     */
    public static final String HOSTS_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "hosts:";

    private static final String PROTOCOL_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "protocol:";
    private static final String APPLY_CODE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "apply:";

    private ReleaseRoles() {}

    public static String protocolRole(String protocolHash) {
        return PROTOCOL_PREFIX + protocolHash;
    }

    /**
     * Returns the protocol hash that a member with these roles advertises, or an empty string if it advertises none.
     */
    public static String protocolHash(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(PROTOCOL_PREFIX))
                .map(role -> role.substring(PROTOCOL_PREFIX.length()))
                .findFirst()
                .orElse("");
    }

    /**
     * Returns whether a member with these roles has a different protocol hash. A member that hosts no entities reads no
     * stored data, and so never counts as another release.
     */
    public static boolean isOtherRelease(Collection<String> roles, String protocolHash) {
        String memberHash = protocolHash(roles);
        return !memberHash.isEmpty() && !memberHash.equals(protocolHash) && !hostsNothing(roles);
    }

    public static String applyCodeRole(long hash) {
        return APPLY_CODE_PREFIX + Long.toHexString(hash);
    }

    /** Returns whether a member with these roles computes event-sourced states with other code than this node. */
    static boolean hasOtherApplyCode(Collection<String> roles, Collection<String> ownRoles) {
        return roles.stream().anyMatch(role -> role.startsWith(APPLY_CODE_PREFIX) && !ownRoles.contains(role));
    }

    /** Returns whether a member with these roles advertises that it hosts no entity type. */
    public static boolean hostsNothing(Collection<String> roles) {
        return roles.contains(HOSTS_PREFIX);
    }
}
