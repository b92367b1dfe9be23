package dev.muster.sharding.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.placement.ShardId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardEvidenceTest {
    private final ShardEvidence evidence = new ShardEvidence();

    @Test
    void a_divisor_of_the_stored_number_does_not_fit() {
        collect(5000, 256);

        assertThat(evidence.fits(128)).isFalse();
        assertThat(evidence.candidates()).containsExactly(256);
    }

    @Test
    void a_single_entity_leaves_the_stored_number_among_the_candidates() {
        collect(1, 1000);

        assertThat(evidence.candidates()).contains(1000);
    }

    @Test
    void no_number_fits_a_store_that_was_used_with_two() {
        collect(50, 256);
        collect(50, 64);

        assertThat(evidence.candidates()).isEmpty();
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
        evidence.collect(scanner, ShardEvidence.MAX_SHARDS, shard -> listed.getOrDefault(shard, List.of()));
    }
}
