package dev.muster.sharding.cluster.placement;

import static dev.muster.sharding.cluster.placement.ShardMovement.addresses;
import static dev.muster.sharding.cluster.placement.ShardMovement.ports;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
final class ShardAllocationTest {
    private static final int SHARDS = 256;

    @ParameterizedTest
    @ValueSource(ints = {3, 10, 22, 31, 46, 49})
    void a_join_or_leave_moves_only_the_shards_of_that_node(int count) {
        for (List<PlacementHost> hosts : List.of(ports(7001, count), addresses(7, count))) {
            PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), hosts, count);
            PlacementHost late = PlacementHost.at("127.0.0.1:9999");

            fleet.join(late);
            fleet.rest();
            int share = fleet.load(late.address());
            assertThat(fleet.moved()).hasSize(share).isEqualTo(fleet.hosted().get(late.address()));
            assertShares(fleet, "join to " + count);

            fleet.leave(late.address());
            fleet.rest();
            assertThat(fleet.moved()).hasSize(share);
            assertShares(fleet, "leave to " + count);
        }
    }

    @Test
    void allocating_shards_in_a_batch_causes_no_extra_moves() {
        for (long seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            List<PlacementHost> hosts = IntStream.range(0, 2 + random.nextInt(8))
                    .mapToObj(host -> anyHost(host, random))
                    .toList();
            HomePlacement placement = HomePlacement.of(hosts, SHARDS);
            Map<String, List<ShardId>> hosted = new TreeMap<>();
            hosts.forEach(host -> hosted.put(host.address(), new ArrayList<>()));
            SortedSet<ShardId> homeless = new TreeSet<>();
            double share = random.nextDouble();
            for (int shard = 0; shard < SHARDS; shard++) {
                String anywhere = hosts.get(random.nextInt(hosts.size())).address();
                (random.nextDouble() < share ? homeless : hosted.get(anywhere)).add(new ShardId(shard));
            }
            ShardAllocation before = ShardAllocation.of(placement, hosted);

            Map<ShardId, String> homes = before.hostsFor(homeless);
            homes.forEach((shard, host) -> hosted.get(host).add(shard));

            assertThat(homes).as("seed %d", seed).containsOnlyKeys(homeless);
            assertThat(ShardAllocation.of(placement, hosted).surplusShards())
                    .as("seed %d", seed)
                    .hasSameSizeAs(before.surplusShards());
        }
    }

    @Test
    void random_membership_changes_keep_all_quotas_and_move_no_shard_twice() {
        for (long seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            PlacementSimulation fleet = PlacementSimulation.of(
                    new PlacementPolicy(64, 1 + random.nextInt(8)), List.of(anyHost(0, random)), seed);
            List<PlacementHost> members = new ArrayList<>(fleet.hosts());
            for (int change = 1; change <= 30; change++) {
                if (members.size() < 2 || random.nextInt(12) > members.size()) {
                    PlacementHost host = anyHost(change, random);
                    members.add(host);
                    fleet.join(host);
                } else {
                    String address =
                            members.remove(random.nextInt(members.size())).address();
                    if (random.nextBoolean()) {
                        fleet.leave(address);
                    } else {
                        fleet.crash(address);
                    }
                }
                int steps = random.nextInt(40);
                for (int step = 0; step < steps; step++) {
                    fleet.step();
                }
                if (random.nextBoolean()) {
                    fleet.rest();
                    assertShares(fleet, "seed " + seed + ", change " + change);
                }
            }
        }
    }

    @Test
    void a_rolling_restart_moves_a_shard_when_its_host_leaves_and_moves_back_only_the_quota() {
        List<PlacementHost> hosts = ports(7001, 5);
        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), hosts, 1);

        for (PlacementHost host : hosts) {
            int had = fleet.load(host.address());
            fleet.leave(host.address());
            fleet.rest();
            assertThat(fleet.moved()).hasSize(had);
            fleet.join(host);
            fleet.rest();
            assertThat(fleet.moved()).isEqualTo(fleet.hosted().get(host.address()));
            assertShares(fleet, host.address());
        }
    }

    @Test
    void a_surge_rollout_moves_each_shard_once() {
        List<PlacementHost> old = ports(7001, 5);
        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), old, 1);
        old.forEach(host -> fleet.set(host, Eligibility.OUTDATED));
        int moves = 0;

        for (PlacementHost host : old) {
            fleet.join(PlacementHost.at("new-" + host.address()));
            fleet.rest();
            assertThat(fleet.moved()).isEmpty();
            fleet.leave(host.address());
            fleet.rest();
            moves += fleet.moved().size();
        }

        assertThat(moves)
                .as("with one more for each host at most, to even out the last shares")
                .isBetween(SHARDS, SHARDS + old.size());
        assertShares(fleet, "after the rollout");
    }

    @Test
    void an_in_place_rollout_prefers_restarted_hosts_without_overloading_them() {
        List<PlacementHost> hosts = ports(7001, 5);
        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), hosts, 1);
        int moves = 0;

        for (int next = 0; next < hosts.size(); next++) {
            PlacementHost host = hosts.get(next);
            fleet.leave(host.address());
            fleet.rest();
            moves += fleet.moved().size();
            hosts.subList(next + 1, hosts.size()).forEach(other -> fleet.set(other, Eligibility.OUTDATED));
            fleet.join(host);
            fleet.rest();
            moves += fleet.moved().size();
            assertThat(hosts)
                    .as("after %s", host)
                    .allSatisfy(any -> assertThat(fleet.load(any.address()))
                            .isLessThanOrEqualTo(SHARDS / hosts.size() * 5 / 4 + 1));
        }

        assertThat(moves).isLessThan(SHARDS * 3 / 2);
        assertShares(fleet, "after the rollout");
    }

    @Test
    void the_first_upgraded_host_is_not_overloaded_when_others_crash() {
        List<PlacementHost> old = ports(7001, 10);
        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), old, 1);
        old.forEach(host -> fleet.set(host, Eligibility.OUTDATED));
        fleet.join(PlacementHost.at("new:1"));
        assertThat(fleet.load("new:1")).isZero();

        old.subList(0, 3).forEach(host -> fleet.crash(host.address()));
        fleet.rest();

        assertThat(fleet.load("new:1")).as("a quarter more than its share").isEqualTo(SHARDS / 8 * 5 / 4);
    }

    @Test
    void the_number_of_moves_is_minimal() {
        for (long seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            List<PlacementHost> hosts = new ArrayList<>();
            Map<String, SortedSet<ShardId>> hosted = new TreeMap<>();
            for (int host = 0; host < 2 + random.nextInt(3); host++) {
                hosts.add(new PlacementHost("h:" + host, 1 + random.nextInt(2), "z" + random.nextInt(2)));
                hosted.put("h:" + host, new TreeSet<>());
            }
            int shards = 1 + random.nextInt(12);
            for (int shard = 0; shard < shards; shard++) {
                int host = random.nextInt(hosts.size() + 1);
                if (host < hosts.size()) {
                    hosted.get("h:" + host).add(new ShardId(shard));
                }
            }

            ShardAllocation allocation = ShardAllocation.of(HomePlacement.of(hosts, shards), hosted);

            int[] loads = hosts.stream()
                    .mapToInt(host -> hosted.get(host.address()).size())
                    .toArray();
            assertThat(allocation.surplusShards())
                    .as("seed %d: %s on %s", seed, hosted, hosts)
                    .hasSize(fewestMoves(hosts, shards, loads, new int[loads.length], 0));
        }
    }

    @Test
    void hosts_get_equal_shares_even_if_zones_differ_in_size() {
        List<PlacementHost> hosts = List.of(
                new PlacementHost("a:1", 1, "a"),
                new PlacementHost("a:2", 1, "a"),
                new PlacementHost("a:3", 1, "a"),
                new PlacementHost("b:1", 1, "b"));

        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), hosts, 1);

        assertThat(fleet.zoneLoad("a")).isEqualTo(192);
        assertThat(hosts)
                .allSatisfy(host -> assertThat(fleet.load(host.address())).isEqualTo(64));
    }

    @Test
    void a_restart_of_all_hosts_at_once_brings_most_shards_home() {
        List<PlacementHost> hosts = ports(7001, 5);
        HomePlacement placement = HomePlacement.of(hosts, SHARDS);

        PlacementSimulation fleet = PlacementSimulation.of(new PlacementPolicy(SHARDS, 20), hosts, 3);

        long home = hosts.stream()
                .flatMap(host -> fleet.hosted().get(host.address()).stream()
                        .filter(shard -> placement.ownerOf(shard).equals(host.address())))
                .count();
        assertThat(home).isGreaterThan(SHARDS * 3 / 4);
    }

    @Test
    void rejects_a_shard_that_is_out_of_range() {
        ShardAllocation allocation = ShardAllocation.of(HomePlacement.of(ports(7001, 2), SHARDS), Map.of());

        assertThatIllegalArgumentException().isThrownBy(() -> allocation.hostFor(new ShardId(SHARDS)));
    }

    /** Finds the minimum number of moves by trying every shard count that the host and zone quotas allow. */
    private static int fewestMoves(List<PlacementHost> hosts, int shards, int[] loads, int[] goal, int from) {
        if (from == goal.length) {
            int moves = 0;
            int sum = 0;
            for (int host = 0; host < goal.length; host++) {
                moves += Math.max(0, loads[host] - goal[host]);
                sum += goal[host];
            }
            return sum == shards && zonesKeepTheirShares(hosts, shards, goal) ? moves : Integer.MAX_VALUE;
        }
        int fewest = Integer.MAX_VALUE;
        long weight = hosts.get(from).weight();
        long total = hosts.stream().mapToLong(PlacementHost::weight).sum();
        for (int load = (int) (weight * shards / total); load <= (weight * shards + total - 1) / total; load++) {
            goal[from] = load;
            fewest = Math.min(fewest, fewestMoves(hosts, shards, loads, goal, from + 1));
        }
        return fewest;
    }

    private static boolean zonesKeepTheirShares(List<PlacementHost> hosts, int shards, int[] goal) {
        ZoneIndex zones = ZoneIndex.of(hosts);
        long total = hosts.stream().mapToLong(PlacementHost::weight).sum();
        for (int zone = 0; zone < zones.weights().length; zone++) {
            int load = 0;
            for (int host = 0; host < goal.length; host++) {
                load += zones.zoneOf(host) == zone ? goal[host] : 0;
            }
            if (Math.abs(load * total - zones.weights()[zone] * shards) >= total) {
                return false;
            }
        }
        return true;
    }

    private static PlacementHost anyHost(int number, Random random) {
        return new PlacementHost("127.0.0.1:" + (7001 + number), 1 + random.nextInt(3), "z" + random.nextInt(3));
    }

    /** Asserts that every host and zone has its weighted share of the shards, rounded down or up. */
    private static void assertShares(PlacementSimulation fleet, String when) {
        long total = fleet.hosts().stream().mapToLong(PlacementHost::weight).sum();
        int shards = fleet.hosted().values().stream().mapToInt(Collection::size).sum();
        for (PlacementHost host : fleet.hosts()) {
            long away = Math.abs(fleet.load(host.address()) * total - (long) host.weight() * shards);
            assertThat(away).as("%s: %s", when, host).isLessThan(total);
            long zoneWeight = fleet.hosts().stream()
                    .filter(other -> other.zone().equals(host.zone()))
                    .mapToLong(PlacementHost::weight)
                    .sum();
            long zoneAway = Math.abs(fleet.zoneLoad(host.zone()) * total - zoneWeight * shards);
            assertThat(zoneAway).as("%s: zone %s", when, host.zone()).isLessThan(total);
        }
    }
}
