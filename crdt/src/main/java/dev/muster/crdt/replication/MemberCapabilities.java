package dev.muster.crdt.replication;

import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.membership.swim.MembershipView;
import java.util.Collection;

/**
 * The optional replication features of a member, as advertised in its cluster roles.
 *
 * @param durablePrefixes the prefixes of the keys that the member has configured as durable
 */
public record MemberCapabilities(DurableKeyPrefixes durablePrefixes) {
    /** Members of the previous release relay changes only if all members have this cluster role. */
    public static final String RELAY_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "relays-data";

    /** The capabilities assumed for a member during the short time before its roles are known. */
    static final MemberCapabilities PRESUMED = new MemberCapabilities(DurableKeyPrefixes.NONE);

    public static MemberCapabilities fromRoles(Collection<String> roles) {
        return new MemberCapabilities(DurableKeyPrefixes.fromRoles(roles));
    }
}
