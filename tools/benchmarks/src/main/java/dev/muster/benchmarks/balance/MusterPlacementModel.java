package dev.muster.benchmarks.balance;

import dev.muster.sharding.cluster.placement.HomePlacement;
import dev.muster.sharding.cluster.placement.PlacementHost;
import dev.muster.sharding.cluster.placement.ShardAllocation;
import dev.muster.sharding.cluster.placement.ShardId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Drives Muster's placement the way Pekko's coordinator does: after a membership change it requests the shards that
 * must move, then allocates each unassigned shard in turn.
 */
final class MusterPlacementModel implements PlacementModel {
    private final int shards;
    private final Map<String, List<ShardId>> shardsByNode = new LinkedHashMap<>();

    MusterPlacementModel(int shards) {
        this.shards = shards;
    }

    @Override
    public void initialize(List<String> all) {
        shardsByNode.clear();
        all.forEach(node -> shardsByNode.put(node, new ArrayList<>()));
        allocate(IntStream.range(0, shards).mapToObj(ShardId::new).toList());
    }

    @Override
    public void addNode(String node) {
        shardsByNode.put(node, new ArrayList<>());
        moveSurplusShards();
    }

    @Override
    public void removeNode(String node) {
        List<ShardId> unassignedShards = shardsByNode.remove(node);
        if (unassignedShards == null) {
            throw new AssertionError("Unknown node " + node);
        }
        allocate(unassignedShards);
        moveSurplusShards();
    }

    @Override
    public List<String> shardOwners() {
        String[] owners = new String[shards];
        shardsByNode.forEach((node, all) -> all.forEach(shard -> owners[shard.number()] = node));
        return List.of(owners);
    }

    private void moveSurplusShards() {
        List<ShardId> surplus =
                List.copyOf(ShardAllocation.of(computePlacement(), shardsByNode).surplusShards());
        shardsByNode.values().forEach(all -> all.removeAll(surplus));
        allocate(surplus);
    }

    private void allocate(List<ShardId> unassignedShards) {
        HomePlacement placement = computePlacement();
        for (ShardId shard : unassignedShards) {
            String node = ShardAllocation.of(placement, shardsByNode).hostFor(shard);
            shardsByNode.computeIfAbsent(node, any -> new ArrayList<>()).add(shard);
        }
    }

    private HomePlacement computePlacement() {
        return HomePlacement.of(
                shardsByNode.keySet().stream().map(PlacementHost::at).toList(), shards);
    }
}
