package dev.muster.crdt.replication;

import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import java.util.Collection;

/**
 * The replication settings of a member, as advertised in its cluster roles.
 *
 * @param durablePrefixes the prefixes of the keys that the member has configured as durable
 * @param expiringPrefixes the prefixes of the keys that the member has configured to expire
 */
public record MemberCapabilities(DurableKeyPrefixes durablePrefixes, ExpiringPrefixes expiringPrefixes) {
    /** The capabilities assumed for a member during the short time before its roles are known. */
    static final MemberCapabilities PRESUMED = new MemberCapabilities(DurableKeyPrefixes.NONE, ExpiringPrefixes.NONE);

    public static MemberCapabilities fromRoles(Collection<String> roles) {
        return new MemberCapabilities(DurableKeyPrefixes.fromRoles(roles), ExpiringPrefixes.fromRoles(roles));
    }
}
