package dev.muster.sharding.startup;

import dev.muster.sharding.placement.ShardId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Infers the number of shards from the data of a store that does not record it. Wake-up schedules and lists of remembered entities are stored per
 * shard, so each entity in them rules out the numbers that would put it into another shard. They are also the only data that depends on the number.
 */
final class ShardCountEvidence {
    /** The highest value of {@code muster.shards}. */
    static final int MAX_SHARDS = 4096;

    /** The entities of one shard rule out little more than a few of them do. */
    private static final int SAMPLES_PER_SHARD = 16;

    private final Queue<ShardAssignment> samples = new ConcurrentLinkedQueue<>();

    private record ShardAssignment(String entityId, int shard) {}

    /**
     * Samples the entities that are listed in the shards below {@code shardsToScan}. The shards above the expected number matter too: if the store was
     * written with a multiple of it, all entities in the lower ones fit.
     */
    void collectSamples(StoreScanner scanner, int shardsToScan, IntFunction<Collection<String>> entitiesInShard) {
        Optional<Object> unused = scanner.findFirstInParallel(range(0, shardsToScan), shard -> {
            entitiesInShard.apply(shard).stream()
                    .limit(SAMPLES_PER_SHARD)
                    .forEach(entityId -> samples.add(new ShardAssignment(entityId, shard)));
            return Optional.empty();
        });
    }

    /** Whether every entity is listed in the shard that it has with this number of shards. */
    boolean isConsistentWith(int shardCount) {
        return samples.stream()
                .allMatch(entity -> ShardId.of(entity.entityId(), shardCount).number() == entity.shard());
    }

    /** The numbers that fit, in ascending order; none if the store has been used with several. */
    List<Integer> consistentShardCounts() {
        return range(1, MAX_SHARDS + 1).stream().filter(this::isConsistentWith).toList();
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }
}
