package dev.muster.benchmarks.balance;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.routing.ConsistentHash;

/**
 * A consistent-hash ring with ten virtual nodes per node and no load bound. It matches the consistent hashing strategy
 * in the Pekko 2.0 milestones and uses the same Pekko class.
 */
final class RingPlacementModel implements PlacementModel {
    private static final int VIRTUAL_NODES = 10;

    private final int shards;
    private final List<String> nodes = new ArrayList<>();

    RingPlacementModel(int shards) {
        this.shards = shards;
    }

    @Override
    public void initialize(List<String> all) {
        nodes.clear();
        nodes.addAll(all);
    }

    @Override
    public void addNode(String node) {
        nodes.add(node);
    }

    @Override
    public void removeNode(String node) {
        nodes.remove(node);
    }

    @Override
    public List<String> shardOwners() {
        ConsistentHash<String> ring = ConsistentHash.create(nodes, VIRTUAL_NODES);
        return IntStream.range(0, shards)
                .mapToObj(shard -> ring.nodeFor(Integer.toString(shard)))
                .toList();
    }
}
