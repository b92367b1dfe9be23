package dev.muster.sharding.cluster.placement;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
import dev.muster.sharding.foundation.codec.ProtocolRegistry;
import java.util.List;

/** Moves the shares of consumers to the latest release, if the coordinator's older one would stall them (ADR 95). */
final class ShareHosts {
    private static final String SHARE_TYPE = "muster-consumer";

    private ShareHosts() {}

    /** Returns whether the type is that of the shares, and a consumed event has a component that this node lacks. */
    static boolean mayStallHere(String typeName, ProtocolRegistry registry) {
        return typeName.equals(SHARE_TYPE)
                && registry.all().stream()
                        .anyMatch(type -> registry.rollout(type.name()).mayStallConsumers());
    }

    /** Returns the outdated hosts, if the coordinator's is among them and one of the usable hosts is not. */
    static List<String> hostsToLeave(String coordinator, List<PlacementMember> peers, List<String> usable) {
        List<String> outdated = peers.stream()
                .filter(peer -> peer.eligibility() == Eligibility.OUTDATED)
                .map(PlacementMember::address)
                .toList();
        return outdated.contains(coordinator) && !outdated.containsAll(usable) ? outdated : List.of();
    }
}
