package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RebalancerTest {
    private static final PlacementHost A = PlacementHost.at("a:1");
    private static final PlacementHost B = PlacementHost.at("b:1");
    private static final PlacementHost C = PlacementHost.at("c:1");
    private static final Duration LONG_ENOUGH = Duration.ofMinutes(5);

    @Test
    void six_shards_on_one_host_spread_over_three_with_four_moves() {
        RebalancerSimulation cluster = sixShardsOnOneHost();

        cluster.join(B);
        cluster.join(C);
        cluster.run(Rebalancer.DELAY_AFTER_JOIN.plus(RebalancerSimulation.STEP));

        assertThat(List.of(A, B, C)).extracting(cluster::usedOn).containsExactly(2, 2, 2);
        assertThat(cluster.moves).hasSize(4);
    }

    @Test
    void a_new_host_gets_its_share_of_the_used_shards_among_preallocated_ones() {
        RebalancerSimulation cluster = new RebalancerSimulation(256, List.of(A, B));
        cluster.use(shards(18));
        cluster.preallocateAll();
        cluster.run(RebalancerSimulation.STEP);

        cluster.join(C);
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B, C)).extracting(cluster::usedOn).containsExactly(6, 6, 6);
        assertThat(cluster.moves).hasSize(85).doesNotHaveDuplicates();
    }

    @Test
    void a_skew_among_unchanged_hosts_is_corrected_only_after_the_longer_delay() {
        RebalancerSimulation cluster = new RebalancerSimulation(16, List.of(A, B));
        cluster.run(RebalancerSimulation.STEP);
        cluster.preallocateAll();
        cluster.use(cluster.hosted.get(A.address()).stream().limit(4).toList());

        cluster.run(Rebalancer.DELAY.minus(RebalancerSimulation.STEP));
        assertThat(cluster.moves).isEmpty();
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(cluster::usedOn).containsExactly(2, 2);
        assertThat(cluster.hosted.get(A.address())).hasSize(8);
    }

    @Test
    void passivation_moves_nothing() {
        RebalancerSimulation cluster = sixShardsOnOneHost();
        cluster.join(B);
        cluster.run(LONG_ENOUGH);
        cluster.moves.clear();

        cluster.inUse.removeAll(cluster.hosted.get(B.address()));
        cluster.run(LONG_ENOUGH);

        assertThat(cluster.moves).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"OUTDATED", "JOINING_OR_LEAVING", "UNREACHABLE"})
    void used_shards_stay_during_a_rollout_or_a_membership_change(Eligibility eligibility) {
        RebalancerSimulation cluster = sixShardsOnOneHost();

        cluster.join(B);
        cluster.set(C, eligibility);
        cluster.run(LONG_ENOUGH);

        assertThat(cluster.moves).isEmpty();
    }

    @Test
    void a_plan_whose_hand_offs_failed_is_made_again() {
        RebalancerSimulation cluster = sixShardsOnOneHost();
        cluster.join(B);
        cluster.handOffsFail = true;
        cluster.run(Rebalancer.PLAN_TIMEOUT.multipliedBy(2));

        cluster.handOffsFail = false;
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(cluster::usedOn).containsExactly(3, 3);
    }

    @Test
    void a_host_that_was_briefly_unreachable_does_not_undo_moves_for_load() {
        RebalancerSimulation cluster = twoHostsSkewedByLoad();

        cluster.set(B, Eligibility.UNREACHABLE);
        cluster.run(RebalancerSimulation.STEP);
        cluster.set(B, Eligibility.ELIGIBLE);
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(cluster::usedOn).containsExactly(1, 5);
    }

    @Test
    void a_new_host_gets_used_shards_even_after_moves_for_load() {
        RebalancerSimulation cluster = twoHostsSkewedByLoad();

        cluster.join(C);
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B, C)).extracting(cluster::usedOn).containsExactly(2, 2, 2);
    }

    @Test
    void a_host_that_restarts_at_its_address_gets_used_shards_even_after_moves_for_load() {
        RebalancerSimulation cluster = twoHostsSkewedByLoad();
        cluster.set(B, Eligibility.UNREACHABLE);
        cluster.run(RebalancerSimulation.STEP);
        cluster.hosted.get(B.address()).clear();
        cluster.use(List.copyOf(cluster.inUse));

        cluster.join(B);
        cluster.run(LONG_ENOUGH);

        assertThat(List.of(A, B)).extracting(cluster::usedOn).containsExactly(3, 3);
    }

    @Test
    @Tag("slow")
    void after_a_join_used_shards_follow_the_weights_and_move_at_most_once() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            List<PlacementHost> hosts = new ArrayList<>();
            for (int host = 2 + random.nextInt(5); host > 0; host--) {
                hosts.add(new PlacementHost("host:" + host, 1 + random.nextInt(3), "zone" + random.nextInt(3)));
            }
            int initial = 1 + random.nextInt(hosts.size() - 1);
            RebalancerSimulation cluster = new RebalancerSimulation(256, hosts.subList(0, initial));
            cluster.use(shards(1 + random.nextInt(random.nextBoolean() ? 20 : 400)));
            if (random.nextBoolean()) {
                cluster.preallocateAll();
            }
            cluster.run(RebalancerSimulation.STEP);

            hosts.subList(initial, hosts.size()).forEach(cluster::join);
            cluster.run(LONG_ENOUGH);

            int totalWeight = hosts.stream().mapToInt(PlacementHost::weight).sum();
            for (PlacementHost host : hosts) {
                double mean = (double) cluster.inUse.size() * host.weight() / totalWeight;
                assertThat(Math.abs(cluster.usedOn(host) - mean))
                        .as("seed %d, %s", seed, host)
                        .isLessThanOrEqualTo(Math.max(1, mean / 4));
            }
            assertThat(cluster.moves).as("seed %d", seed).doesNotHaveDuplicates();
        }
    }

    private static RebalancerSimulation sixShardsOnOneHost() {
        RebalancerSimulation cluster = new RebalancerSimulation(256, List.of(A));
        cluster.use(IntStream.range(0, 6).mapToObj(ShardId::new).toList());
        cluster.run(RebalancerSimulation.STEP);
        return cluster;
    }

    private static RebalancerSimulation twoHostsSkewedByLoad() {
        RebalancerSimulation cluster = sixShardsOnOneHost();
        cluster.join(B);
        cluster.run(LONG_ENOUGH);
        for (int move = 0; move < 2; move++) {
            ShardId busy = cluster.hosted.get(A.address()).first();
            cluster.rebalancer.yieldToLoad();
            cluster.rebalancer.startMove(
                    new LoadBalancer.Move("Cart", busy, A.address(), B.address(), null, 500, 5000), cluster.nowNanos);
            cluster.run(RebalancerSimulation.STEP.multipliedBy(2));
        }
        return cluster;
    }

    private static List<ShardId> shards(int tenants) {
        return tenants <= 20
                ? IntStream.range(0, tenants).mapToObj(ShardId::new).toList()
                : IntStream.range(0, tenants)
                        .mapToObj(tenant -> ShardId.of("tenant-" + tenant, 256))
                        .toList();
    }
}
