package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster whose coordinator uses {@link PlacementPolicy} and {@link ShardAllocation}. A shard that is
 * selected to move leaves its host, stays unallocated for a while, and is reallocated in random order. No shard may
 * move twice between two membership changes.
 */
final class PlacementSimulation {
    private final PlacementPolicy policy;
    private final Random random;
    private final SortedMap<String, PlacementMember> peers = new TreeMap<>();
    private final SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>();
    private final Set<ShardId> homeless = new TreeSet<>();
    private final SortedSet<ShardId> moving = new TreeSet<>();
    private final SortedSet<ShardId> moved = new TreeSet<>();
    private @Nullable HomePlacement known;

    PlacementSimulation(PlacementPolicy policy, long seed) {
        this.policy = policy;
        this.random = new Random(seed);
        IntStream.range(0, policy.shards()).mapToObj(ShardId::new).forEach(homeless::add);
    }

    /** Creates a cluster in which all {@code hosts} have joined together and every shard is allocated and balanced. */
    static PlacementSimulation of(PlacementPolicy policy, List<PlacementHost> hosts, long seed) {
        PlacementSimulation fleet = new PlacementSimulation(policy, seed);
        hosts.forEach(fleet::join);
        fleet.rest();
        return fleet;
    }

    void join(PlacementHost host) {
        set(host, Eligibility.ELIGIBLE);
        hosted.put(host.address(), new TreeSet<>());
        known = null;
        moved.clear();
    }

    void set(PlacementHost host, Eligibility eligibility) {
        peers.put(host.address(), new PlacementMember(host, eligibility));
        known = null;
    }

    /** Simulates a graceful leave, in which the host hands off its shards one by one before it is removed. */
    void leave(String address) {
        set(peers.get(address).host(), Eligibility.JOINING_OR_LEAVING);
        moved.clear();
        for (ShardId shard : List.copyOf(hosted.get(address))) {
            takeAway(shard);
            if (random.nextBoolean()) {
                place(shard);
            }
        }
        remove(address);
    }

    /** Simulates a crash, which leaves all shards of the host unallocated at once. */
    void crash(String address) {
        moved.clear();
        homeless.addAll(hosted.get(address));
        moving.removeAll(hosted.get(address));
        remove(address);
    }

    private void remove(String address) {
        peers.remove(address);
        hosted.remove(address);
        known = null;
    }

    /**
     * Advances the simulation: may select shards to move, deallocate one of them, and allocate one unallocated shard.
     */
    void step() {
        if (moving.isEmpty() || random.nextBoolean()) {
            moving.addAll(due());
            assertThat(moving).hasSizeLessThanOrEqualTo(policy.maxConcurrentMoves());
        }
        if (!moving.isEmpty()) {
            ShardId shard = any(moving);
            moving.remove(shard);
            if (hostOf(shard) != null) {
                takeAway(shard);
            }
        }
        if (!homeless.isEmpty() && random.nextInt(3) > 0) {
            place(any(homeless));
        }
    }

    /** Runs until every shard is allocated and none is moving or needs to move. */
    void rest() {
        do {
            step();
        } while (!isAtRest());
    }

    boolean isAtRest() {
        return homeless.isEmpty() && moving.isEmpty() && due().isEmpty();
    }

    private SortedSet<ShardId> due() {
        return policy.shardsToMove(placement(), hosted, moving, peers.values());
    }

    private HomePlacement placement() {
        HomePlacement placement = known;
        if (placement == null) {
            placement = policy.computePlacement(hosted.keySet(), peers.values()).orElseThrow();
            known = placement;
        }
        return placement;
    }

    /** Returns the shards that have moved since the last membership change. */
    SortedSet<ShardId> moved() {
        return moved;
    }

    List<PlacementHost> hosts() {
        return peers.values().stream().map(PlacementMember::host).toList();
    }

    SortedMap<String, SortedSet<ShardId>> hosted() {
        return hosted;
    }

    int load(String address) {
        return hosted.get(address).size();
    }

    int zoneLoad(String zone) {
        return hosts().stream()
                .filter(host -> host.zone().equals(zone))
                .mapToInt(host -> load(host.address()))
                .sum();
    }

    /** Allocates a shard that has no host. */
    void place(ShardId shard) {
        String address =
                policy.currentAllocation(placement(), hosted, peers.values()).hostFor(shard);
        assertThat(peers.get(address).eligibility()).isIn(Eligibility.ELIGIBLE, Eligibility.OUTDATED);
        hosted.get(address).add(shard);
        homeless.remove(shard);
    }

    private void takeAway(ShardId shard) {
        assertThat(moved.add(shard)).as("first move of %s", shard).isTrue();
        hosted.values().forEach(shards -> shards.remove(shard));
        moving.remove(shard);
        homeless.add(shard);
    }

    private @Nullable String hostOf(ShardId shard) {
        return hosted.keySet().stream()
                .filter(address -> hosted.get(address).contains(shard))
                .findFirst()
                .orElse(null);
    }

    private ShardId any(Set<ShardId> shards) {
        return new ArrayList<>(shards).get(random.nextInt(shards.size()));
    }
}
