package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DormantShardScanTest {
    private static final Duration TICK = Duration.ofSeconds(2);
    private static final Duration ROUND = Duration.ofSeconds(20);

    private final DormantShardScan scan = new DormantShardScan();
    private final Map<Integer, Optional<Address>> dormant = new TreeMap<>();
    private String topology = "a, b";
    private int readsPerTick = 10_000;
    private long nowNanos;

    @ParameterizedTest
    @ValueSource(ints = {1, 256, 4096})
    void an_idle_cluster_reads_one_shard_per_round_however_many_are_dormant(int shards) {
        settle(shards);

        assertThat(readsDuring(Duration.ofMinutes(10))).hasSize(30);
    }

    @Test
    void a_host_that_does_not_scan_queries_the_coordinator_once_in_thirty_ticks() {
        scan.suspend(new NodeId("a", 1, 1));

        long queries = IntStream.range(0, 30)
                .filter(tick -> scan.needsRegions(host -> true))
                .count();

        assertThat(queries).isEqualTo(1);
    }

    @Test
    void a_host_queries_the_coordinator_as_soon_as_the_scanning_host_fails() {
        scan.suspend(new NodeId("a", 1, 1));

        assertThat(scan.needsRegions(host -> false)).isTrue();
    }

    @Test
    void an_idle_cluster_reads_all_dormant_shards_in_turn() {
        settle(8);

        assertThat(readsDuring(ROUND.multipliedBy(8))).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
    }

    @Test
    void a_change_of_the_topology_reads_all_shards_at_once_and_again_a_round_later() {
        settle(4);

        topology = "a";

        assertThat(readsDuring(TICK)).containsExactly(0, 1, 2, 3);
        assertThat(readsDuring(ROUND.minus(TICK))).isEmpty();
        assertThat(readsDuring(TICK)).containsExactly(0, 1, 2, 3);
        assertThat(readsDuring(ROUND)).hasSize(1);
    }

    @Test
    void a_host_that_scans_again_reads_all_shards() {
        settle(4);

        scan.suspend(null);

        assertThat(readsDuring(TICK)).containsExactly(0, 1, 2, 3);
    }

    @Test
    void a_shard_that_has_lost_its_owner_is_read_in_the_next_round() {
        settle(8);
        dormant.remove(6);
        readsDuring(ROUND);

        dormant.put(6, Optional.empty());

        assertThat(readsDuring(ROUND)).contains(6);
    }

    @Test
    void a_shard_that_was_allocated_between_two_rounds_is_read() {
        settle(8);

        dormant.put(6, Optional.of(new Address("pekko", "shop", "b", 2552)));

        assertThat(readsDuring(ROUND)).contains(6);
    }

    @Test
    void a_failed_read_or_start_is_repeated_in_the_next_round() {
        settle(8);

        scan.readAgain(6);

        assertThat(readsDuring(ROUND)).contains(6);
    }

    @Test
    void a_failed_location_query_is_repeated_at_the_next_tick() {
        settle(4);
        topology = "a";
        scan.tryStartRound(topology, nowNanos);

        scan.onLocationQueryFailed();

        assertThat(readsDuring(TICK)).containsExactly(0, 1, 2, 3);
    }

    @Test
    void frequent_changes_do_not_starve_the_last_shards() {
        settle(4);
        readsPerTick = 2;
        topology = "a";
        readsDuring(TICK);

        topology = "a, c";

        assertThat(readsDuring(TICK)).containsExactly(2, 3);
    }

    /** Runs the two scans that follow a start. */
    private void settle(int shards) {
        IntStream.range(0, shards).forEach(shard -> dormant.put(shard, Optional.empty()));
        assertThat(readsDuring(ROUND.multipliedBy(2))).hasSize(2 * shards);
    }

    private List<Integer> readsDuring(Duration duration) {
        List<Integer> reads = new ArrayList<>();
        for (long endNanos = nowNanos + duration.toNanos(); nowNanos < endNanos; nowNanos += TICK.toNanos()) {
            if (scan.tryStartRound(topology, nowNanos)) {
                scan.onDormantShards(dormant);
            }
            for (int count = 0; count < Math.min(readsPerTick, dormant.size()); count++) {
                scan.takeNext().ifPresent(reads::add);
            }
        }
        return reads;
    }
}
