package dev.muster.benchmarks.load;

import dev.muster.sharding.cluster.placement.ShardId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/** Generates entity ids that cover all shards. */
public final class ShardEntityIds {
    private ShardEntityIds() {}

    /** Returns one id for each shard, according to the hash function of {@code kind}. */
    public static List<String> onePerShard(SubjectKind kind, int shards) {
        ToIntFunction<String> shardOf = kind == SubjectKind.MUSTER
                ? id -> ShardId.of(id, shards).number()
                : id -> Math.abs(id.hashCode() % shards);
        Set<Integer> seen = new HashSet<>();
        List<String> ids = new ArrayList<>();
        for (int next = 0; ids.size() < shards; next++) {
            String id = "first" + next;
            if (seen.add(shardOf.applyAsInt(id))) {
                ids.add(id);
            }
        }
        return ids;
    }
}
