package dev.muster.sharding.bridge.startup;

import dev.muster.sharding.cluster.placement.ShardId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Infers the number of shards from the data in a store that has no record of it. Wake-up schedules and remembered
 * entities are stored per shard, so each entity in them rules out every shard count that would map it to another shard.
 * No other stored data depends on the shard count.
 */
final class ShardCountEvidence {
    /** The highest value of {@code muster.shards}. */
    static final int MAX_SHARDS = 4096;

    /** A few entities of a shard rule out almost as many shard counts as all of them would. */
    private static final int SAMPLES_PER_SHARD = 16;

    private final Queue<ShardAssignment> samples = new ConcurrentLinkedQueue<>();

    private record ShardAssignment(String entityId, int shard) {}

    /**
     * Samples the entities that are listed in the first {@code shardsToScan} shards. Shards beyond the expected count
     * matter too: if the store was written with a multiple of that count, all entities in the lower shards are
     * consistent with it.
     */
    void collectSamples(StoreScanner scanner, int shardsToScan, IntFunction<Collection<String>> entitiesInShard) {
        Optional<Object> unused = scanner.findFirstInParallel(range(0, shardsToScan), shard -> {
            entitiesInShard.apply(shard).stream()
                    .limit(SAMPLES_PER_SHARD)
                    .forEach(entityId -> samples.add(new ShardAssignment(entityId, shard)));
            return Optional.empty();
        });
    }

    /** Returns whether this shard count maps every sampled entity to the shard that lists it. */
    boolean isConsistentWith(int shardCount) {
        return samples.stream()
                .allMatch(entity -> ShardId.of(entity.entityId(), shardCount).number() == entity.shard());
    }

    /** Returns the consistent shard counts in ascending order; empty if the store has been used with several counts. */
    List<Integer> consistentShardCounts() {
        return range(1, MAX_SHARDS + 1).stream().filter(this::isConsistentWith).toList();
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }
}
