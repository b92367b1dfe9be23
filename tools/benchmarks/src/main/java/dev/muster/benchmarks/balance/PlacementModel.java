package dev.muster.benchmarks.balance;

import java.util.List;

/** A way to place shards on nodes that come and go one at a time. It may remember what it did before. */
interface PlacementModel {
    /** Places all shards on these nodes. */
    void initialize(List<String> nodes);

    /** One more node. */
    void addNode(String node);

    /** One node less. */
    void removeNode(String node);

    /** The node of each shard. */
    List<String> shardOwners();
}
