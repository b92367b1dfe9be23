package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.placement.ShardId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardCountEvidenceTest {
    private final ShardCountEvidence evidence = new ShardCountEvidence();

    @Test
    void a_divisor_of_the_stored_shard_count_is_inconsistent() {
        collect(5000, 256);

        assertThat(evidence.isConsistentWith(128)).isFalse();
        assertThat(evidence.consistentShardCounts()).containsExactly(256);
    }

    @Test
    void a_single_entity_leaves_the_stored_number_among_the_candidates() {
        collect(1, 1000);

        assertThat(evidence.consistentShardCounts()).contains(1000);
    }

    @Test
    void no_shard_count_is_consistent_with_a_store_that_was_used_with_two() {
        collect(50, 256);
        collect(50, 64);

        assertThat(evidence.consistentShardCounts()).isEmpty();
    }

    private void collect(int entities, int shards) {
        Map<Integer, List<String>> listed = IntStream.range(0, entities)
                .mapToObj(number -> "entity-" + number)
                .collect(Collectors.groupingBy(id -> ShardId.of(id, shards).number()));
        StoreScanner scanner = new StoreScanner(
                () -> {
                    throw new AssertionError("the lists are in memory");
                },
                Duration.ZERO);
        evidence.collectSamples(scanner, ShardCountEvidence.MAX_SHARDS, shard -> listed.getOrDefault(shard, List.of()));
    }
}
