package dev.muster.benchmarks.balance;

import java.util.List;

/**
 * A shard placement strategy in a simulated cluster whose nodes join and leave one at a time. Implementations may
 * depend on earlier placements.
 */
interface PlacementModel {
    /** Places all shards on these nodes. */
    void initialize(List<String> nodes);

    void addNode(String node);

    void removeNode(String node);

    /** Returns the node that owns each shard, indexed by shard number. */
    List<String> shardOwners();
}
