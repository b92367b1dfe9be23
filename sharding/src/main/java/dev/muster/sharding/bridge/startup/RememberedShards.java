package dev.muster.sharding.bridge.startup;

import static scala.jdk.javaapi.CollectionConverters.asScala;

import dev.muster.sharding.core.journal.SystemStore;
import java.util.Collection;
import java.util.List;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesCoordinatorStore;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesCoordinatorStore.MigrationMarker$;
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesShardStore.EntitiesStarted;

/**
 * Writes the journals from which Pekko Cluster Sharding restarts the shards of a type that remembers its entities. The
 * coordinator's journal lists the shards to start. Each shard's journal lists what Pekko considers its only entity: the
 * owner actor, whose id is the shard number, and which in turn activates the remembered entities.
 */
final class RememberedShards {
    private RememberedShards() {}

    /** Makes the next cluster start exactly these shards without waiting for a request. Blocks; idempotent. */
    static void replace(StoreScanner scanner, SystemStore store, String type, Collection<Integer> shards) {
        String coordinatorId = "/sharding/" + type + "Coordinator";
        if (shards.isEmpty() && !scanner.hasEvents(coordinatorId)) {
            return;
        }
        List<String> names = shards.stream().map(String::valueOf).toList();
        scanner.forEachInParallel(names, shard -> {
            try (ShardListWriter writer = new ShardListWriter(store, "/sharding/" + type + "Shard/" + shard)) {
                writer.acquireFence();
                writer.append(new EntitiesStarted(asScala(List.of(shard)).toSet()));
            }
        });
        try (ShardListWriter writer = new ShardListWriter(store, coordinatorId)) {
            writer.acquireFence();
            writer.replace(
                    MigrationMarker$.MODULE$,
                    new EventSourcedRememberEntitiesCoordinatorStore.State(
                            asScala(names).toSet(), true));
        }
    }
}
