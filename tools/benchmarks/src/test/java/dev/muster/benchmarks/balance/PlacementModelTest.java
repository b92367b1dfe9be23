package dev.muster.benchmarks.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PlacementModelTest {
    private static final int SHARDS = 64;

    @Test
    @Tag("slow")
    void pekko_least_shard_strategy_spreads_shards_evenly_over_simulated_members() {
        try (LeastShardPlacementModel placing = new LeastShardPlacementModel(SHARDS)) {
            placing.initialize(List.of("10.0.0.1:7355", "10.0.0.2:7355", "10.0.0.3:7355"));
            placing.addNode("10.0.0.4:7355");

            assertThat(placing.shardOwners().stream().filter("10.0.0.4:7355"::equals))
                    .hasSize(16);

            placing.removeNode("10.0.0.1:7355");

            assertThat(new HashSet<>(placing.shardOwners()))
                    .containsExactlyInAnyOrder("10.0.0.2:7355", "10.0.0.3:7355", "10.0.0.4:7355");
        }
    }

    @Test
    void generated_addresses_are_deterministic_and_distinct() {
        for (int cluster = 0; cluster < 40; cluster++) {
            List<String> addresses = SyntheticAddresses.generate(cluster, 50);

            assertThat(addresses)
                    .doesNotHaveDuplicates()
                    .hasSize(50)
                    .isEqualTo(SyntheticAddresses.generate(cluster, 50));
        }
    }
}
