package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.sharding.cluster.placement.LoadSimulation.SimulatedType;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class LoadBalancerTest {
    private static final PlacementHost A = PlacementHost.at("a:1");
    private static final PlacementHost B = PlacementHost.at("b:1");
    private static final PlacementHost C = PlacementHost.at("c:1");
    private static final Duration LONG_ENOUGH = Duration.ofMinutes(15);
    private static final int SEEDS = 20;

    private final LoadSimulation simulation = new LoadSimulation(List.of(A, B), LoadSimulation.DEFAULTS, 1);

    @Test
    void busy_shards_move_one_at_a_time_with_a_rest_in_between() {
        addLoad(simulation.addType("Cart"), A, 8, 500);

        simulation.run(Duration.ofSeconds(115));
        assertThat(simulation.moves).isEmpty();
        simulation.run(Duration.ofMinutes(2));
        assertThat(simulation.moves).hasSize(1);
        simulation.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(simulation::loadOf).containsExactly(2000.0, 2000.0);
        assertThat(simulation.handOffCount())
                .as("four swaps, and no move to restore the quotas")
                .isEqualTo(8);
    }

    @Test
    void the_loads_of_all_types_add_up() {
        addLoad(simulation.addType("Cart"), A, 4, 500);
        addLoad(simulation.addType("Door"), B, 4, 500);

        simulation.run(LONG_ENOUGH);

        assertThat(simulation.moves).isEmpty();
    }

    @Test
    void a_busy_host_of_another_type_does_not_hide_an_overload() {
        addLoad(simulation.addType("Cart"), A, 8, 500);
        addLoad(simulation.addType("Door", List.of(C)), C, 40, 500);

        simulation.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(simulation::loadOf).containsExactly(2000.0, 2000.0);
    }

    @Test
    void an_idle_host_of_another_type_does_not_make_equal_hosts_overloaded() {
        SimulatedType carts = simulation.addType("Cart");
        carts.addEntity(carts.shardsOn(A).get(0), 2000);
        carts.addEntity(carts.shardsOn(B).get(0), 2000);
        simulation.addType("Door", List.of(C));

        simulation.run(LONG_ENOUGH);

        assertThat(simulation.hotKeys).isEmpty();
    }

    @Test
    void the_only_host_of_a_busy_type_sheds_the_shards_of_a_shared_type() {
        addLoad(simulation.addType("Door", List.of(A)), A, 20, 500);
        addLoad(simulation.addType("Cart"), A, 2, 500);

        simulation.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(simulation::loadOf).containsExactly(10_000.0, 1000.0);
    }

    @Test
    void a_host_of_greater_weight_may_carry_more() {
        PlacementHost large = new PlacementHost("large:1", 3, "");
        LoadSimulation weighted = new LoadSimulation(List.of(A, large), LoadSimulation.DEFAULTS, 1);
        addLoad(weighted.addType("Cart"), A, 8, 500);

        weighted.run(LONG_ENOUGH);

        assertThat(List.of(A, large)).extracting(weighted::loadOf).containsExactly(1000.0, 3000.0);
    }

    @Test
    void a_host_below_the_floor_keeps_its_shards() {
        addLoad(simulation.addType("Cart"), A, 4, 100);

        simulation.run(LONG_ENOUGH);

        assertThat(simulation.moves).isEmpty();
    }

    @Test
    void nothing_moves_when_load_balancing_is_off() {
        LoadSimulation off =
                new LoadSimulation(List.of(A, B), new LoadBalancingSettings(false, 500, Duration.ofMinutes(1)), 1);
        addLoad(off.addType("Cart"), A, 8, 500);

        off.run(LONG_ENOUGH);

        assertThat(off.handOffCount()).isZero();
    }

    @Test
    void a_burst_moves_nothing() {
        SimulatedType carts = simulation.addType("Cart");
        addLoad(carts, A, 0, 0);
        simulation.run(Duration.ofSeconds(70));

        addLoad(carts, A, 8, 5000);
        simulation.run(Duration.ofSeconds(20));
        Arrays.fill(carts.rates, 0);
        simulation.run(LONG_ENOUGH);

        assertThat(simulation.moves).isEmpty();
    }

    @Test
    void the_shard_of_a_hot_key_stays_and_its_neighbors_leave() {
        SimulatedType carts = simulation.addType("Cart");
        addLoad(carts, A, 4, 500);
        ShardId hot = carts.shardsOn(A).get(10);
        carts.addEntity(hot, 4000);

        simulation.run(LONG_ENOUGH);

        assertThat(carts.shardsOn(A)).contains(hot);
        assertThat(List.of(A, B)).extracting(simulation::loadOf).containsExactly(4000.0, 2000.0);
        assertThat(simulation.hotKeys)
                .as("one report in ten minutes")
                .extracting(LoadBalancer.HotKey::shard)
                .containsExactly(hot, hot);
    }

    @Test
    void settings_out_of_range_are_refused_by_name() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new LoadBalancingSettings(true, 0, Duration.ofMinutes(1)))
                .withMessage("muster.load-balancing.min-rate must be at least 1, was 0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new LoadBalancingSettings(true, 1, Duration.ofSeconds(1)))
                .withMessage("muster.load-balancing.interval must be from 5 s to 1 h, was 1000 ms");
    }

    /** No allocation can do better than the mean, or than the busiest shard, so their maximum is the yardstick. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"0.8, 10000, 1", "1.0, 100, 1", "1.0, 10000, 1", "1.0, 1000, 2", "1.2, 10000, 1", "1.5, 1000, 1"})
    void a_zipf_load_settles_within_a_quarter_of_the_best_possible(double exponent, int entities, int typeCount) {
        List<PlacementHost> hosts = IntStream.range(0, 5)
                .mapToObj(host -> PlacementHost.at("host:" + host))
                .toList();
        double totalRate = 20_000;
        double worstBefore = 0;
        double worstAfter = 0;
        int mostMoves = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            LoadSimulation zipf = new LoadSimulation(hosts, LoadSimulation.DEFAULTS, seed);
            List<SimulatedType> types = IntStream.range(0, typeCount)
                    .mapToObj(type -> zipf.addType("Type" + type))
                    .toList();
            addZipfLoad(types, exponent, entities, totalRate, new Random(seed));
            double busiestShard = types.stream()
                    .flatMapToDouble(type -> Arrays.stream(type.rates))
                    .max()
                    .orElseThrow();
            double best = Math.max(totalRate / hosts.size(), busiestShard);
            worstBefore = Math.max(worstBefore, busiestLoad(zipf, hosts) / best);

            zipf.run(Duration.ofHours(2));
            int handOffs = zipf.handOffCount();
            double ratio = busiestLoad(zipf, hosts) / best;
            zipf.run(Duration.ofMinutes(30));

            assertThat(ratio).as("seed %d", seed).isLessThanOrEqualTo(1.25);
            assertThat(zipf.handOffCount())
                    .as("hand-offs after settling, seed %d", seed)
                    .isEqualTo(handOffs);
            worstAfter = Math.max(worstAfter, ratio);
            mostMoves = Math.max(mostMoves, zipf.moves.size());
        }
        System.out.printf(
                "Zipf %.1f over %d entities: worst %.2f before and %.2f after at most %d moves%n",
                exponent, entities, worstBefore, worstAfter, mostMoves);
    }

    private static double busiestLoad(LoadSimulation zipf, List<PlacementHost> hosts) {
        return hosts.stream().mapToDouble(zipf::loadOf).max().orElseThrow();
    }

    private static void addZipfLoad(
            List<SimulatedType> types, double exponent, int entities, double totalRate, Random random) {
        double sum = IntStream.rangeClosed(1, entities)
                .mapToDouble(rank -> Math.pow(rank, -exponent))
                .sum();
        for (int rank = 1; rank <= entities; rank++) {
            types.get(random.nextInt(types.size()))
                    .addEntity(
                            new ShardId(random.nextInt(LoadSimulation.SHARDS)),
                            totalRate * Math.pow(rank, -exponent) / sum);
        }
    }

    /** Gives some shards of a host four equally busy entities each. All other shards are in use, but idle. */
    private static void addLoad(SimulatedType type, PlacementHost host, int shards, double ratePerShard) {
        for (ShardId shard : type.shardsOn(host).subList(0, shards)) {
            for (int entity = 0; entity < 4; entity++) {
                type.addEntity(shard, ratePerShard / 4);
            }
        }
        List<LoadReport.ShardRate> all = IntStream.range(0, LoadSimulation.SHARDS)
                .mapToObj(shard -> new LoadReport.ShardRate(new ShardId(shard), 0))
                .toList();
        type.cluster.rebalancer.onReport(host.address(), new LoadReport(all, null));
    }
}
