package dev.muster.sharding.bridge.startup;

import dev.muster.entities.journal.SystemStore;
import dev.muster.sharding.pekko.RememberEntitiesFormat;
import java.util.Collection;
import java.util.List;

/**
 * Writes the journals from which Pekko Cluster Sharding restarts the shards of a type that remembers its entities. The
 * coordinator's journal lists the shards to start. Each shard's journal lists what Pekko considers its only entity: the
 * owner actor, whose id is the shard number, and which in turn activates the remembered entities.
 */
final class RememberedShards {
    private RememberedShards() {}

    /** Makes the next cluster start exactly these shards without waiting for a request. Blocks; idempotent. */
    static void replace(StoreScanner scanner, SystemStore store, String type, Collection<Integer> shards) {
        String coordinatorId = RememberEntitiesFormat.coordinatorJournalId(type);
        if (shards.isEmpty() && !scanner.hasEvents(coordinatorId)) {
            return;
        }
        List<String> names = shards.stream().map(String::valueOf).toList();
        scanner.forEachInParallel(names, shard -> {
            try (ShardListWriter writer =
                    new ShardListWriter(store, RememberEntitiesFormat.shardJournalId(type, shard))) {
                writer.acquireFence();
                writer.append(RememberEntitiesFormat.entityStartedEvent(shard));
            }
        });
        try (ShardListWriter writer = new ShardListWriter(store, coordinatorId)) {
            writer.acquireFence();
            writer.replace(
                    RememberEntitiesFormat.emptyCoordinatorEvent(), RememberEntitiesFormat.coordinatorSnapshot(names));
        }
    }
}
