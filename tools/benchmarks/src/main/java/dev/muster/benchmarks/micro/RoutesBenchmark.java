package dev.muster.benchmarks.micro;

import dev.muster.sharding.placement.HomePlacement;
import dev.muster.sharding.placement.PlacementHost;
import dev.muster.sharding.placement.ShardId;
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
 * From an entity's id to its shard, and on to the node where that belongs. On the Pekko side that is the ring of ten virtual nodes for
 * each node which the milestones of Pekko 2.0 have.
 */
@State(Scope.Thread)
public class RoutesBenchmark {
    private static final int SHARDS = 256;
    private static final List<String> NODES = IntStream.rangeClosed(1, 10)
            .mapToObj(number -> "10.0.0." + number + ":7355")
            .toList();
    /** So many that no branch can be learnt, and so few that the cache holds them. */
    private static final int ID_COUNT = 4096;

    private final HomePlacement placement =
            HomePlacement.of(NODES.stream().map(PlacementHost::at).toList(), SHARDS);
    private final ConsistentHash<String> ring = ConsistentHash.create(NODES, 10);
    private final String[] ids = generateIds();
    private int next;

    /** Muster's hash. */
    @Benchmark
    public int musterFindsShard() {
        return ShardId.of(nextId(), SHARDS).number();
    }

    /** What Pekko's own extractor does. */
    @Benchmark
    public String pekkoFindsShard() {
        return pekkoShard(nextId());
    }

    /** Muster's table. */
    @Benchmark
    public String musterFindsNode() {
        return placement.ownerOf(ShardId.of(nextId(), SHARDS));
    }

    /** Pekko's ring. */
    @Benchmark
    public String pekkoFindsNode() {
        return ring.nodeFor(pekkoShard(nextId()));
    }

    /** UUIDs, as applications have them, the same in every run. */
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
