package dev.muster.sharding;

/**
 * Controls how entities are distributed over the cluster. Use the same settings on every node. A {@code Node} reads
 * them from the configuration keys given below.
 *
 * @param shards the number of shards of each entity type ({@code muster.shards}), fixed for the life of the cluster.
 *     From 1 to 4096; the default is 256, which is few enough to allocate in seconds. With ten or more shards per node,
 *     the fullest node has at most 1.10 times the mean; with fewer, it has at most one shard above the mean
 * @param movesAtOnce how many shards of a type may move between nodes at the same time during rebalancing
 *     ({@code muster.moves-at-once}). From 1 to 4096; the default is 20. A higher value rebalances sooner, and a lower
 *     one disturbs fewer entities at a time
 */
public record ShardingSettings(int shards, int movesAtOnce) {
    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public ShardingSettings {
        if (shards < 1 || shards > 4096) {
            throw new IllegalArgumentException("shards must be from 1 to 4096, was " + shards);
        }
        if (movesAtOnce < 1 || movesAtOnce > 4096) {
            throw new IllegalArgumentException("movesAtOnce must be from 1 to 4096, was " + movesAtOnce);
        }
    }

    /** Returns the default settings: 256 shards and 20 concurrent shard moves. */
    public static ShardingSettings defaults() {
        return new ShardingSettings(256, 20);
    }

    /**
     * Returns a copy with another number of shards for each entity type.
     *
     * @param shardCount from 1 to 4096; the default is 256
     */
    public ShardingSettings withShards(int shardCount) {
        return new ShardingSettings(shardCount, movesAtOnce);
    }

    /**
     * Returns a copy with another limit on concurrent shard moves for each entity type.
     *
     * @param maxMoves from 1 to 4096; the default is 20
     */
    public ShardingSettings withMovesAtOnce(int maxMoves) {
        return new ShardingSettings(shards, maxMoves);
    }
}
