package dev.muster.sharding.cluster.routing;

import dev.muster.entities.shard.ShardHost;
import dev.muster.membership.marker.GuardedBy;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorRef;

/** The shards that serve on this node or are stopping, each represented by its host. Thread safe. */
final class RunningShards {
    @GuardedBy("this")
    private final Map<String, Set<ShardHost>> byType = new HashMap<>();

    /** Those that the leave has not asked to stop. */
    @GuardedBy("this")
    private final Set<ShardHost> open = new LinkedHashSet<>();

    @GuardedBy("this")
    private long startedCount;

    @GuardedBy("this")
    private long stoppedCount;

    /** Adds a shard if it may start. That is checked under the lock, so that a later {@link #stop} cannot miss it. */
    synchronized boolean tryAdd(String typeName, ShardHost host, BooleanSupplier mayStart) {
        boolean isAllowed = mayStart.getAsBoolean();
        if (isAllowed && hostsOf(typeName).add(host)) {
            open.add(host);
            startedCount++;
        }
        return isAllowed;
    }

    synchronized void remove(String typeName, ShardHost host) {
        if (hostsOf(typeName).remove(host)) {
            open.remove(host);
            stoppedCount++;
        }
    }

    /** Asks the open shards of a type to stop. */
    synchronized void stop(String typeName) {
        for (ShardHost host : hostsOf(typeName)) {
            if (open.remove(host)) {
                host.ownerActor().tell(ShardOwnerActor.Signal.STOP, ActorRef.noSender());
            }
        }
    }

    synchronized void shutOutStayers() {
        open.forEach(host -> host.ownerActor().tell(ShardOwnerActor.Signal.SHUT_OUT_STAYERS, ActorRef.noSender()));
    }

    synchronized void passivateEntities() {
        open.forEach(ShardHost::passivateWhileServing);
    }

    synchronized List<ShardHost> all() {
        return byType.values().stream().flatMap(Set::stream).toList();
    }

    synchronized boolean hasAny(String typeName) {
        return !hostsOf(typeName).isEmpty();
    }

    synchronized boolean hasOpen() {
        return !open.isEmpty();
    }

    synchronized long startedCount() {
        return startedCount;
    }

    synchronized long stoppedCount() {
        return stoppedCount;
    }

    @GuardedBy("this")
    private Set<ShardHost> hostsOf(String typeName) {
        return byType.computeIfAbsent(typeName, first -> new LinkedHashSet<>());
    }
}
