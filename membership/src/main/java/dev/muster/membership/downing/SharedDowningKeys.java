package dev.muster.membership.downing;

import java.util.List;

/**
 * Lists the keys of the downing settings that must be identical on all members. If they differed, both sides of a
 * partition could survive.
 */
public final class SharedDowningKeys {
    public static final List<String> KEYS = List.of(
            "muster.downing.dry-run",
            "muster.downing.hosts-ask-for-lease",
            "muster.downing.strategy",
            "muster.downing.keep-majority.role",
            "muster.downing.static-quorum.size",
            "muster.downing.static-quorum.role",
            "muster.downing.keep-oldest.down-if-alone",
            "muster.downing.keep-oldest.role",
            "muster.downing.keep-referee.host",
            "muster.downing.keep-referee.port",
            "muster.downing.keep-referee.least",
            "muster.downing.lease-majority.implementation",
            "muster.downing.lease-majority.name",
            "muster.downing.lease-majority.role",
            "muster.downing.profile",
            "muster.downing.local.lease",
            "muster.downing.local.guard",
            "muster.downing.lan.lease",
            "muster.downing.lan.guard",
            "muster.downing.wan.lease",
            "muster.downing.wan.guard");

    private SharedDowningKeys() {}
}
