package dev.muster.crdt.replication;

import dev.muster.crdt.durable.Prefixes;
import java.util.Collection;

/**
 * What a member does beyond what all releases do, as its roles tell.
 *
 * @param durable the keys that it wants stored
 */
public record Abilities(Prefixes durable) {
    /** Of a member whose roles are not known yet, which lasts for a moment. */
    static final Abilities PRESUMED = new Abilities(Prefixes.NONE);

    /** Of a member with these roles. */
    public static Abilities of(Collection<String> roles) {
        return new Abilities(Prefixes.inRoles(roles));
    }
}
