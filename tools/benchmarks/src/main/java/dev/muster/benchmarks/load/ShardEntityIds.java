package dev.muster.benchmarks.load;

import dev.muster.sharding.placement.ShardId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/** Ids of entities by the shard they belong to. */
public final class ShardEntityIds {
    private ShardEntityIds() {}

    /** One id for each of {@code shards} shards, as {@code kind} divides ids. */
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
