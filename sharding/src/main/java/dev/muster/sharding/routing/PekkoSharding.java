package dev.muster.sharding.routing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.Remember;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.placement.ConsistentHashAllocation;
import dev.muster.sharding.placement.CoordinatorSingleton;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;

/** Pekko's part of an entity type on one node: a region, which starts shards, and the type's coordinator while this node is the oldest member. */
final class PekkoSharding {
    private static final Duration JOURNAL_PATIENCE = Duration.ofSeconds(5);
    private static final List<String> STATE_TIMEOUTS = List.of("updating-state-timeout", "waiting-for-state-timeout");

    private PekkoSharding() {}

    /**
     * Starts both, and returns the region.
     *
     * @param owners makes the owner actor of each shard that is placed on this node
     */
    static ActorRef start(
            ShardingNode node, String typeName, Remember remember, Props owners, ShardingSettings settings) {
        ActorSystem system = node.system();
        Config all = system.settings().config().getConfig("pekko.cluster.sharding");
        ClusterShardingSettings pekko = ClusterShardingSettings.create(settings(all, remember));
        ConsistentHashAllocation allocation =
                new ConsistentHashAllocation(system, settings, typeName, node.newHandOffs(typeName)::prepare);
        Supplier<ActorRef> region = () -> ClusterSharding.get(system)
                .start(
                        typeName,
                        owners,
                        pekko,
                        new EntityExtractor(settings.shards()),
                        allocation,
                        ShardOwnerActor.Signal.STOP);
        return CoordinatorSingleton.startBefore(region, system, typeName, pekko, allocation);
    }

    /** Where entities are remembered, Pekko takes the time-outs of its coordinator for the journal, too, and stops a shard after one. */
    static Config settings(Config all, Remember remember) {
        boolean remembers = remember == Remember.ENTITIES;
        Map<String, Object> own = new TreeMap<>(Map.of(
                "passivation.strategy", "none",
                "remember-entities-store", "eventsourced",
                "remember-entities", remembers));
        if (remembers) {
            STATE_TIMEOUTS.forEach(
                    key -> own.put(key, Collections.max(List.of(all.getDuration(key), JOURNAL_PATIENCE))));
        }
        return ConfigFactory.parseMap(own).withFallback(all);
    }
}
