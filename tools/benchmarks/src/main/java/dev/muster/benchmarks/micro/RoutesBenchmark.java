package dev.muster.benchmarks.micro;

import dev.muster.sharding.cluster.placement.HomePlacement;
import dev.muster.sharding.cluster.placement.PlacementHost;
import dev.muster.sharding.cluster.placement.ShardId;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.routing.ConsistentHash;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/**
 * Measures the lookup from an entity id to its shard, and from there to the owning node. For Pekko it uses the ring
 * with ten virtual nodes per node from the Pekko 2.0 milestones.
 */
@State(Scope.Thread)
public class RoutesBenchmark {
    private static final int SHARDS = 256;
    private static final List<String> NODES = IntStream.rangeClosed(1, 10)
            .mapToObj(number -> "10.0.0." + number + ":7355")
            .toList();
    /** Enough ids to defeat branch prediction, but few enough to fit in the CPU cache. */
    private static final int ID_COUNT = 4096;

    private final HomePlacement placement =
            HomePlacement.of(NODES.stream().map(PlacementHost::at).toList(), SHARDS);
    private final ConsistentHash<String> ring = ConsistentHash.create(NODES, 10);
    private final String[] ids = generateIds();
    private int next;

    /** Hashes an id to its shard with Muster's hash function. */
    @Benchmark
    public int musterFindsShard() {
        return ShardId.of(nextId(), SHARDS).number();
    }

    /** Hashes an id to its shard as Pekko's default extractor does. */
    @Benchmark
    public String pekkoFindsShard() {
        return pekkoShard(nextId());
    }

    /** Finds the owner of an id in Muster's placement table. */
    @Benchmark
    public String musterFindsNode() {
        return placement.ownerOf(ShardId.of(nextId(), SHARDS));
    }

    /** Finds the owner of an id on Pekko's consistent-hash ring. */
    @Benchmark
    public String pekkoFindsNode() {
        return ring.nodeFor(pekkoShard(nextId()));
    }

    /** Generates UUIDs, which are typical entity ids, from a fixed seed. */
    private static String[] generateIds() {
        SplittableRandom random = new SplittableRandom(1);
        String[] ids = new String[ID_COUNT];
        Arrays.setAll(ids, index -> new UUID(random.nextLong(), random.nextLong()).toString());
        return ids;
    }

    private String nextId() {
        return ids[next++ & (ID_COUNT - 1)];
    }

    private static String pekkoShard(String id) {
        return Integer.toString(Math.abs(id.hashCode() % SHARDS));
    }
}
