package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.placement.PlacementMember.Eligibility;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Runs the {@link Rebalancer} of one entity type in steps of five seconds. A hand-off takes one step. */
final class RebalancerSimulation {
    static final Duration STEP = Duration.ofSeconds(5);

    final SortedMap<String, SortedSet<ShardId>> hosted = new TreeMap<>();
    final Set<ShardId> inUse = new TreeSet<>();
    /** Every move so far, in order. */
    final List<ShardId> moves = new ArrayList<>();

    final Rebalancer rebalancer;
    boolean handOffsFail;
    long nowNanos;

    private final PlacementPolicy policy;
    private final SortedMap<String, PlacementMember> peers = new TreeMap<>();
    private HomePlacement placement;

    RebalancerSimulation(int shards, List<PlacementHost> hosts) {
        policy = new PlacementPolicy(shards, 20);
        rebalancer = new Rebalancer(policy);
        hosts.forEach(this::join);
    }

    void join(PlacementHost host) {
        set(host, Eligibility.ELIGIBLE);
    }

    void set(PlacementHost host, Eligibility eligibility) {
        peers.put(host.address(), new PlacementMember(host, eligibility));
        hosted.putIfAbsent(host.address(), new TreeSet<>());
        placement = policy.computePlacement(hosted.keySet(), peers.values()).orElseThrow();
    }

    /** Allocates shards as the coordinator does on their first use. */
    void use(Collection<ShardId> shards) {
        inUse.addAll(shards);
        allocate(shards);
    }

    void preallocateAll() {
        List<ShardId> all = new ArrayList<>();
        for (int shard = 0; shard < policy.shards(); shard++) {
            all.add(new ShardId(shard));
        }
        allocate(all);
    }

    private void allocate(Collection<ShardId> shards) {
        NavigableSet<ShardId> unallocated = new TreeSet<>(shards);
        hosted.values().forEach(unallocated::removeAll);
        rebalancer.plannedHosts(List.copyOf(peers.values())).forEach((shard, address) -> {
            if (unallocated.remove(shard)) {
                hosted.get(address).add(shard);
            }
        });
        if (!unallocated.isEmpty()) {
            policy.currentAllocation(placement, hosted, peers.values())
                    .hostsFor(unallocated)
                    .forEach((shard, address) -> hosted.get(address).add(shard));
        }
    }

    ShardLayout layout() {
        return new ShardLayout(placement, hosted, Set.of(), List.copyOf(peers.values()));
    }

    void run(Duration duration) {
        for (long step = 0; step < duration.dividedBy(STEP); step++) {
            hosted.forEach((address, shards) -> rebalancer.onReport(address, report(shards)));
            step();
        }
    }

    /** Advances the clock and performs the moves that are due. */
    void step() {
        nowNanos += STEP.toNanos();
        SortedSet<ShardId> due = rebalancer.shardsToMove(layout(), nowNanos);
        if (!due.isEmpty() && !handOffsFail) {
            assertThat(due).hasSizeLessThanOrEqualTo(policy.maxConcurrentMoves());
            moves.addAll(due);
            hosted.values().forEach(shards -> shards.removeAll(due));
            allocate(due);
        }
    }

    private LoadReport report(Set<ShardId> shards) {
        return new LoadReport(
                shards.stream()
                        .filter(inUse::contains)
                        .map(shard -> new LoadReport.ShardRate(shard, 0))
                        .toList(),
                null);
    }

    int usedOn(PlacementHost host) {
        return (int) hosted.get(host.address()).stream().filter(inUse::contains).count();
    }
}
