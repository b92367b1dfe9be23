package dev.muster.sharding.cluster.routing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.downing.ShardRegions;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.sharding.Remember;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.placement.ConsistentHashAllocation;
import dev.muster.sharding.pekko.CoordinatorSingleton;
import dev.muster.sharding.pekko.CoordinatorSupport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/**
 * Starts Pekko Cluster Sharding for one entity type on this node: the region, which starts shards, and the coordinator
 * singleton, which runs on the oldest member.
 */
final class PekkoSharding {
    private static final Duration MIN_JOURNAL_TIMEOUT = Duration.ofSeconds(5);
    private static final List<String> STATE_TIMEOUT_KEYS =
            List.of("updating-state-timeout", "waiting-for-state-timeout");

    /** Pekko's defaults. The survivors of a dead majority rely on them to find every shard allocation. */
    private static final Map<String, Integer> MIN_EXTRA_REPLICAS = Map.of(
            "coordinator-state.write-majority-plus",
            RecordedVoters.EXTRA_ALLOCATION_REPLICAS,
            "coordinator-state.read-majority-plus",
            5);

    /** Keeps Pekko's own coordinator from opening a private journal file, and from stopping if it cannot. */
    private static final Config WITHOUT_STORE = ConfigFactory.parseMap(Map.of(
            "journal-plugin-id", "pekko.persistence.journal.inmem",
            "snapshot-plugin-id", "pekko.persistence.no-snapshot-store"));

    /** Pekko names this class when it refuses a second use of a type name. */
    private interface MusterEntityType {}

    private PekkoSharding() {}

    /**
     * Starts the coordinator singleton and the region, and returns the region.
     *
     * @param ownerProps creates the owner actor of each shard that is allocated to this node
     */
    static ActorRef start(
            ShardingNode node, String typeName, Remember remember, Props ownerProps, ShardingSettings settings) {

        ActorSystem system = node.system();
        Config baseConfig = system.settings().config().getConfig("pekko.cluster.sharding");
        if (CoordinatorSingleton.hasNoStore(system.settings().config())) {
            baseConfig = WITHOUT_STORE.withFallback(baseConfig);
        }
        ClusterShardingSettings pekkoSettings = ClusterShardingSettings.create(shardingConfig(baseConfig, remember));
        ConsistentHashAllocation allocation = new ConsistentHashAllocation(
                system, settings, typeName, node.balancing(), node.createHandOffCoordinator(typeName)::prepare);
        ShardRegions.of(system).addLeaseChecked(typeName);
        Supplier<ActorRef> region = () -> ClusterSharding.get(system)
                .start(
                        typeName,
                        ownerProps,
                        pekkoSettings,
                        new ShardMessageExtractor(settings.shards()),
                        allocation,
                        ShardOwnerActor.Signal.STOP);
        ActorRef started = CoordinatorSupport.of(system).isAvailable()
                ? CoordinatorSingleton.startWithRegion(
                        region, system, typeName, pekkoSettings, allocation, new RegionMessenger(node, typeName))
                : region.get();
        reserveTypeKey(system, typeName);
        return started;
    }

    /**
     * Makes typed sharding refuse an application's {@code EntityTypeKey} with this name, which would otherwise get the
     * entity type's region and lose its messages. Pekko finds the running region, and starts no second one.
     */
    private static void reserveTypeKey(ActorSystem system, String typeName) {
        org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding.get(Adapter.toTyped(system))
                .init(Entity.of(EntityTypeKey.create(MusterEntityType.class, typeName), context -> Behaviors.empty()));
    }

    /**
     * With remembered entities, Pekko also applies its coordinator's state timeouts to the journal and stops a shard
     * when one expires, so they are raised to a minimum.
     */
    static Config shardingConfig(Config baseConfig, Remember remember) {
        boolean remembers = remember == Remember.ENTITIES;
        Map<String, Object> overrides = new TreeMap<>(Map.of(
                "passivation.strategy", "none",
                "remember-entities-store", "eventsourced",
                "remember-entities", remembers));
        MIN_EXTRA_REPLICAS.forEach((key, minimum) -> {
            if (!baseConfig.getString(key).equalsIgnoreCase("all")) {
                overrides.put(key, Math.max(baseConfig.getInt(key), minimum));
            }
        });
        if (remembers) {
            STATE_TIMEOUT_KEYS.forEach(key ->
                    overrides.put(key, Collections.max(List.of(baseConfig.getDuration(key), MIN_JOURNAL_TIMEOUT))));
        }
        return ConfigFactory.parseMap(overrides).withFallback(baseConfig);
    }
}
