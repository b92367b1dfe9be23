package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the coordinators of three grouped types against one {@link ShardBalancing}, in a random order. */
@Tag("extended")
class PlacementGroupTest {
    private static final int SHARDS = 64;
    private static final PlacementPolicy POLICY = new PlacementPolicy(SHARDS, 5);
    private static final SortedSet<String> TYPES = new TreeSet<>(List.of("Device", "Gateway", "Room"));

    private final SortedSet<String> hosts = new TreeSet<>(List.of("h0:1"));
    private final Map<String, SortedMap<ShardId, String>> owners = new TreeMap<>();
    private final Map<String, Set<ShardId>> moving = new TreeMap<>();
    private ShardBalancing balancing = newCoordinator();
    private int moves;

    PlacementGroupTest() {
        TYPES.forEach(type -> {
            owners.put(type, new TreeMap<>());
            moving.put(type, new TreeSet<>());
        });
    }

    @Test
    void shards_end_up_together_and_balanced_after_joins_losses_and_new_coordinators() {
        for (int seed = 0; seed < 60; seed++) {
            new PlacementGroupTest().run(seed);
        }
    }

    private void run(int seed) {
        Random random = new Random(seed);
        for (int step = 1; step < 400; step++) {
            String type = List.copyOf(TYPES).get(random.nextInt(TYPES.size()));
            int choice = random.nextInt(100);
            if (choice < 3) {
                hosts.add("h" + step + ":1");
            } else if (choice < 5 && hosts.size() > 1) {
                lose(List.copyOf(hosts).get(random.nextInt(hosts.size())));
            } else if (choice < 6) {
                balancing = newCoordinator();
                moving.values().forEach(Set::clear);
            } else if (choice < 50) {
                allocate(type, new ShardId(random.nextInt(SHARDS)));
            } else if (choice < 75) {
                rebalance(type);
            } else {
                arrive(type);
            }
        }
        allocateAll();
        settle();

        assertTogetherAndBalanced("seed " + seed);
        moves = 0;
        balancing = newCoordinator();
        settle();
        assertThat(moves).as("moves by a new coordinator, seed %d", seed).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 7})
    void a_join_moves_only_the_share_of_the_new_host(int formerHosts) {
        IntStream.range(1, formerHosts).forEach(number -> hosts.add("h" + number + ":1"));
        allocateAll();
        assertTogetherAndBalanced("before the join");

        hosts.add("new:1");
        settle();

        assertTogetherAndBalanced("after the join");
        assertThat(moves).isEqualTo(TYPES.size() * SHARDS / hosts.size());
    }

    @Test
    void the_shards_of_a_lost_host_are_together_again_without_a_move() {
        hosts.addAll(List.of("h1:1", "h2:1", "h3:1"));
        allocateAll();

        lose("h2:1");
        allocateAll();

        assertTogetherAndBalanced("after the loss");
    }

    @Test
    void the_loads_of_the_types_add_up() {
        ShardId shard = new ShardId(3);
        LoadReport sum = LoadReport.sumOf(List.of(
                new LoadReport(
                        List.of(new LoadReport.ShardRate(shard, 100)), new LoadReport.BusiestEntity("a/1", shard, 100)),
                new LoadReport(
                        List.of(new LoadReport.ShardRate(shard, 300)), new LoadReport.BusiestEntity("a", shard, 80))));

        assertThat(sum)
                .isEqualTo(new LoadReport(
                        List.of(new LoadReport.ShardRate(shard, 400)), new LoadReport.BusiestEntity("a", shard, 60)));
    }

    @Test
    void entities_with_one_id_are_one_hot_key() {
        ShardId shard = ShardId.parse("1");
        LoadReport ofEachType = new LoadReport(
                List.of(new LoadReport.ShardRate(shard, 100)), new LoadReport.BusiestEntity("a", shard, 90));

        assertThat(LoadReport.sumOf(List.of(ofEachType, ofEachType, ofEachType)).busiestEntity())
                .isEqualTo(new LoadReport.BusiestEntity("a", shard, 90));
    }

    private static ShardBalancing newCoordinator() {
        ShardBalancing created = new ShardBalancing(
                ConfigFactory.load(), HandOffDeadlines.DEFAULT, (address, type) -> {}, type -> false);
        created.placeTogether(TYPES, POLICY);
        return created;
    }

    private void assertTogetherAndBalanced(String when) {
        SortedMap<ShardId, String> first = owners.get(TYPES.first());
        assertThat(owners.values()).as(when).containsOnly(first);
        assertThat(hosts)
                .as(when)
                .allSatisfy(host -> assertThat(Collections.frequency(first.values(), host))
                        .isBetween(SHARDS / hosts.size(), (SHARDS + hosts.size() - 1) / hosts.size()));
    }

    private void lose(String host) {
        hosts.remove(host);
        TYPES.forEach(type -> {
            owners.get(type).values().removeIf(host::equals);
            moving.get(type).retainAll(owners.get(type).keySet());
        });
    }

    /** Each type asks in another order, which alone would give it other hosts. */
    private void allocateAll() {
        for (String type : TYPES) {
            List<ShardId> shards = new ArrayList<>(
                    IntStream.range(0, SHARDS).mapToObj(ShardId::new).toList());
            Collections.shuffle(shards, new Random(type.hashCode()));
            shards.forEach(shard -> allocate(type, shard));
        }
    }

    private void allocate(String type, ShardId shard) {
        if (!owners.get(type).containsKey(shard)) {
            owners.get(type).putAll(balancing.hostsFor(type, new TreeSet<>(Set.of(shard)), POLICY, layoutOf(type)));
        }
    }

    private void rebalance(String type) {
        moving.get(type).addAll(balancing.shardsToMove(type, POLICY, layoutOf(type)));
        assertThat(moving.get(type)).hasSizeLessThanOrEqualTo(POLICY.maxConcurrentMoves());
    }

    private void arrive(String type) {
        for (ShardId shard : List.copyOf(moving.get(type))) {
            moving.get(type).remove(shard);
            owners.get(type).remove(shard);
            allocate(type, shard);
            moves++;
        }
    }

    private void settle() {
        for (int round = 0; round < 60; round++) {
            TYPES.forEach(this::rebalance);
            TYPES.forEach(this::arrive);
        }
    }

    private ShardLayout layoutOf(String type) {
        SortedMap<String, List<ShardId>> hosted = new TreeMap<>();
        hosts.forEach(host -> hosted.put(host, new ArrayList<>()));
        owners.get(type).forEach((shard, host) -> hosted.get(host).add(shard));
        List<PlacementMember> peers = hosts.stream()
                .map(host -> new PlacementMember(PlacementHost.at(host), PlacementMember.Eligibility.ELIGIBLE))
                .toList();
        return new ShardLayout(
                POLICY.computePlacement(hosts, peers).orElseThrow(), hosted, Set.copyOf(moving.get(type)), peers);
    }
}
