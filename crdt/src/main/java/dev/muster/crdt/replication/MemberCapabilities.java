package dev.muster.crdt.replication;

import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.membership.swim.MembershipView;
import java.util.Collection;

/**
 * What a member does beyond what all releases do, as its roles tell.
 *
 * @param durablePrefixes the keys that it wants stored
 * @param canRelay whether it passes changes on in a large cluster
 */
public record MemberCapabilities(DurableKeyPrefixes durablePrefixes, boolean canRelay) {
    /** The role of a member that relays. */
    public static final String RELAY_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "relays-data";

    /** Of a member whose roles are not known yet, which lasts for a moment. */
    static final MemberCapabilities PRESUMED = new MemberCapabilities(DurableKeyPrefixes.NONE, true);

    /** Of a member with these roles. */
    public static MemberCapabilities fromRoles(Collection<String> roles) {
        return new MemberCapabilities(DurableKeyPrefixes.fromRoles(roles), roles.contains(RELAY_ROLE));
    }
}
