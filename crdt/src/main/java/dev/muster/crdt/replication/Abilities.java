package dev.muster.crdt.replication;

import dev.muster.crdt.durable.Prefixes;
import dev.muster.membership.swim.MembershipView;
import java.util.Collection;

/**
 * What a member does beyond what all releases do, as its roles tell.
 *
 * @param durable the keys that it wants stored
 * @param relays whether it passes changes on in a large cluster
 */
public record Abilities(Prefixes durable, boolean relays) {
    /** The role of a member that relays. */
    public static final String RELAYS = MembershipView.OWN_ROLES + "relays-data";

    /** Of a member whose roles are not known yet, which lasts for a moment. */
    static final Abilities PRESUMED = new Abilities(Prefixes.NONE, true);

    /** Of a member with these roles. */
    public static Abilities of(Collection<String> roles) {
        return new Abilities(Prefixes.inRoles(roles), roles.contains(RELAYS));
    }
}
