package dev.muster.membership.pekko;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ClusterActorRefProvider;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import scala.jdk.javaapi.CollectionConverters;

/** Reads state that Pekko does not make public. */
public final class ClusterInternals {
    private ClusterInternals() {}

    public static boolean hasClusterProvider(ExtendedActorSystem system) {
        return system.provider() instanceof ClusterActorRefProvider;
    }

    public static boolean isTerminating(ExtendedActorSystem system) {
        return system.isTerminating();
    }

    public static int upNumber(Member member) {
        return member.upNumber();
    }

    /** If the event reports reachability, converts each pair of an observer and a member that it cannot reach. */
    public static <T> Optional<List<T>> unreachable(Object event, BiFunction<UniqueAddress, UniqueAddress, T> convert) {
        if (!(event instanceof ClusterEvent.ReachabilityChanged change)) {
            return Optional.empty();
        }
        return Optional.of(CollectionConverters.asJava(change.reachability().records()).stream()
                .filter(entry -> !entry.status().equals(Reachability.Reachable$.MODULE$))
                .map(entry -> convert.apply(entry.observer(), entry.subject()))
                .toList());
    }

    /** If the event reports which members have seen the current gossip, returns their addresses. */
    public static Optional<Set<Address>> seenBy(Object event) {
        return event instanceof ClusterEvent.SeenChanged change
                ? Optional.of(CollectionConverters.asJava(change.seenBy()))
                : Optional.empty();
    }
}
