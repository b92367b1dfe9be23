package dev.muster.runtime.console;

import dev.muster.sharding.ShardView;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The owner of every shard of one entity type.
 *
 * @param owners the addresses of the members that own shards
 * @param ownerOfShard for each shard, its owner's index in {@code owners}, or -1 if it has none
 * @param entities for each shard, the number of its entities that are in memory on this node
 */
record RingPicture(String type, List<String> owners, List<Integer> ownerOfShard, List<Integer> entities) {
    static RingPicture of(String type, int shards, Map<String, List<Integer>> shardsByOwner, List<ShardView> local) {
        List<String> owners = List.copyOf(shardsByOwner.keySet());
        Integer[] ownerOfShard = new Integer[shards];
        Arrays.fill(ownerOfShard, -1);
        for (int owner = 0; owner < owners.size(); owner++) {
            for (int shard : shardsByOwner.getOrDefault(owners.get(owner), List.of())) {
                ownerOfShard[shard] = owner;
            }
        }
        Integer[] entities = new Integer[shards];
        Arrays.fill(entities, 0);
        local.forEach(shard -> entities[shard.number()] = shard.entities());
        return new RingPicture(type, owners, List.of(ownerOfShard), List.of(entities));
    }
}
