package dev.muster.benchmarks.balance;

import dev.muster.sharding.placement.Allocation;
import dev.muster.sharding.placement.Host;
import dev.muster.sharding.placement.Placement;
import dev.muster.sharding.placement.ShardId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Muster's placement, asked as Pekko's coordinator asks it: after a change for the shards that have to move, then for a node for each
 * shard that has none, one at a time.
 */
final class MusterPlacing implements Placing {
    private final int shards;
    private final Map<String, List<ShardId>> hosted = new LinkedHashMap<>();

    MusterPlacing(int shards) {
        this.shards = shards;
    }

    @Override
    public void start(List<String> all) {
        hosted.clear();
        all.forEach(node -> hosted.put(node, new ArrayList<>()));
        place(IntStream.range(0, shards).mapToObj(ShardId::new).toList());
    }

    @Override
    public void join(String node) {
        hosted.put(node, new ArrayList<>());
        moveSurplus();
    }

    @Override
    public void leave(String node) {
        List<ShardId> homeless = hosted.remove(node);
        if (homeless == null) {
            throw new AssertionError("no node " + node);
        }
        place(homeless);
        moveSurplus();
    }

    @Override
    public List<String> owners() {
        String[] owners = new String[shards];
        hosted.forEach((node, all) -> all.forEach(shard -> owners[shard.number()] = node));
        return List.of(owners);
    }

    private void moveSurplus() {
        List<ShardId> surplus = List.copyOf(Allocation.of(placement(), hosted).surplus());
        hosted.values().forEach(all -> all.removeAll(surplus));
        place(surplus);
    }

    private void place(List<ShardId> homeless) {
        Placement placement = placement();
        for (ShardId shard : homeless) {
            String node = Allocation.of(placement, hosted).hostFor(shard);
            hosted.computeIfAbsent(node, any -> new ArrayList<>()).add(shard);
        }
    }

    private Placement placement() {
        return Placement.of(hosted.keySet().stream().map(Host::at).toList(), shards);
    }
}
