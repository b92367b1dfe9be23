package dev.muster.sharding.cluster.placement;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Member;

/** Moves the shares of consumers to another release, if that of the coordinator would stall them (ADR 95). */
final class ShareHosts {
    private static final String SHARE_TYPE = "muster-consumer";

    private ShareHosts() {}

    /** Returns whether the type is that of the shares, and a consumed event has a component that this node lacks. */
    static boolean mayStallHere(String typeName, ProtocolRegistry registry) {
        return typeName.equals(SHARE_TYPE)
                && registry.all().stream()
                        .anyMatch(type -> registry.rollout(type.name()).mayStallConsumers());
    }

    /** Returns the hosts that run the coordinator's release, if one of the usable hosts does not. */
    static List<String> hostsToLeave(Member coordinator, Iterable<Member> members, List<String> usable) {
        List<String> stalling = StreamSupport.stream(members.spliterator(), false)
                .filter(member -> ReleaseRoles.protocolHash(member.getRoles())
                        .equals(ReleaseRoles.protocolHash(coordinator.getRoles())))
                .map(member -> ConsistentHashAllocation.hostAndPort(member.address()))
                .toList();
        return stalling.containsAll(usable) ? List.of() : stalling;
    }
}
