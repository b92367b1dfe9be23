package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The current assignment of shards to hosts. It computes which shards must leave their host, and which host an
 * unassigned shard goes to.
 *
 * <p>Shards are sticky: a shard stays where it is as long as every host and every zone can meet its quota, which is its
 * weighted mean rounded down or up. The fullest host therefore has as few shards as any assignment could give it. When
 * a quota is violated, the smallest possible number of shards moves. The {@link HomePlacement} decides which: first the
 * shards that would move to their home host, and last those that are already on it. Shards that are known to be in use
 * move only after all others, because {@link Rebalancer} has already balanced them.
 *
 * <p>Unassigned shards count toward the quotas, so nothing moves while there are enough of them to fill the hosts that
 * are below quota. A moved shard is not moved again until the set of hosts changes, regardless of how many shards are
 * in transit and in what order they arrive.
 *
 * <p>During a rolling upgrade the quotas are relaxed to anything from zero to 125% of the mean. A shard then moves only
 * once, when its host restarts, and goes to an already upgraded host if one has room. Immutable.
 */
@Pure
public final class ShardAllocation {
    private static final int NO_HOST = -1;

    private final HomePlacement placement;
    private final ShardQuotas quotas;
    /** The indexes of the hosts that run an outdated release and are about to be restarted. */
    private final Set<Integer> outdatedHosts;

    /** The host index of each shard, or {@link #NO_HOST}. */
    private final int[] owners;

    /** The number of shards that the quotas divide among the hosts. */
    private final int quotaTotal;

    private final Set<ShardId> inUse;
    private final SortedSet<ShardId> surplus = new TreeSet<>();

    private ShardAllocation(
            HomePlacement placement, int[] owners, Set<Integer> outdatedHosts, int quotaTotal, Set<ShardId> inUse) {
        this.quotaTotal = quotaTotal;
        this.inUse = inUse;
        this.placement = placement;
        this.owners = owners;
        this.outdatedHosts = outdatedHosts;
        this.quotas = computeQuotas();
        collectSurplus();
    }

    private ShardQuotas computeQuotas() {
        ShardQuotas computed = outdatedHosts.isEmpty()
                ? ShardQuotas.exact(placement.hosts(), quotaTotal)
                : ShardQuotas.relaxed(placement.hosts(), quotaTotal);
        Arrays.stream(owners).filter(host -> host != NO_HOST).forEach(computed::addShardTo);
        return computed;
    }

    /** Creates the allocation for a cluster in which all hosts run the same release. */
    public static ShardAllocation of(HomePlacement placement, Map<String, ? extends Collection<ShardId>> shardsByHost) {
        return of(placement, shardsByHost, Set.of());
    }

    /**
     * Creates the allocation from the current location of the shards.
     *
     * @param placement the placement over the hosts that are eligible for shards
     * @param shardsByHost the shards on each address; shards on an ineligible address count as unassigned
     * @param outdatedHosts the addresses of the hosts that are about to be restarted with another release
     */
    public static ShardAllocation of(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<String> outdatedHosts) {
        return of(placement, shardsByHost, outdatedHosts, placement.shardCount(), Set.of());
    }

    /** Returns the fewest moves that balance the given shards as if no others existed, as the new host of each. */
    static SortedMap<ShardId, String> movesToBalance(
            HomePlacement placement, Map<String, ? extends Collection<ShardId>> shardsByHost) {
        int total = shardsByHost.values().stream().mapToInt(Collection::size).sum();
        ShardAllocation allocation = of(placement, shardsByHost, Set.of(), total, Set.of());
        return allocation.hostsFor(allocation.surplus);
    }

    static ShardAllocation of(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<String> outdatedHosts,
            int quotaTotal,
            Set<ShardId> inUse) {
        int[] owners = new int[placement.shardCount()];
        Arrays.fill(owners, NO_HOST);
        Map<String, Integer> hostIndexes = new HashMap<>();
        placement.hosts().forEach(host -> hostIndexes.put(host.address(), hostIndexes.size()));
        shardsByHost.forEach((address, shards) -> {
            int host = hostIndexes.getOrDefault(address, NO_HOST);
            shards.forEach(shard -> owners[placement.requireValidShard(shard)] = host);
        });
        Set<Integer> outdatedIndexes = new TreeSet<>();
        hostIndexes.forEach((address, number) -> {
            if (outdatedHosts.contains(address)) {
                outdatedIndexes.add(number);
            }
        });
        return new ShardAllocation(placement, owners, outdatedIndexes, quotaTotal, inUse);
    }

    /** Returns the shards that must leave their host to restore the quotas. */
    public SortedSet<ShardId> surplusShards() {
        return Collections.unmodifiableSortedSet(surplus);
    }

    /**
     * Returns the address of the host for an unassigned shard: its home host if that has room, and otherwise the
     * highest-scoring host with room.
     *
     * <p>The load bound grows with the number of assigned shards, up to the quota. This prevents hosts that join one
     * after another, as in a rolling restart, from filling up one after another. An outdated host is chosen only if no
     * other host has room.
     */
    public String hostFor(ShardId shard) {
        return placement.hosts().get(chooseHost(shard, quotas)).address();
    }

    /**
     * Applies {@link #hostFor} to several shards, counting each toward the load of its host before placing the next.
     */
    public SortedMap<ShardId, String> hostsFor(SortedSet<ShardId> shards) {
        ShardQuotas runningQuotas = computeQuotas();
        SortedMap<ShardId, String> hosts = new TreeMap<>();
        for (ShardId shard : shards) {
            int host = chooseHost(shard, runningQuotas);
            runningQuotas.addShardTo(host);
            hosts.put(shard, placement.hosts().get(host).address());
        }
        return hosts;
    }

    private int chooseHost(ShardId shard, ShardQuotas quotas) {
        int number = placement.requireValidShard(shard);
        IntPredicate isEligible =
                quotas.unassignedCount() > quotas.totalDeficit() ? quotas::hasRoom : quotas::needsShard;
        List<Integer> hosts = IntStream.range(0, placement.hosts().size())
                .filter(isEligible)
                .boxed()
                .toList();
        if (hosts.isEmpty()) {
            throw new AssertionError("No host has room for shard " + shard + "; hosts: " + placement.hosts()
                    + ", host index of each shard: " + Arrays.toString(owners));
        }
        List<Integer> upToDate =
                hosts.stream().filter(host -> !outdatedHosts.contains(host)).toList();
        List<Integer> candidates = upToDate.isEmpty() ? hosts : upToDate;
        List<Integer> withinBound =
                candidates.stream().filter(quotas::isWithinLoadBound).toList();
        return withinBound.isEmpty()
                ? Collections.min(
                        candidates,
                        Comparator.comparing((Integer candidate) -> candidate, quotas::compareWeightedLoads))
                : preferredHost(number, withinBound);
    }

    private int preferredHost(int shard, List<Integer> hosts) {
        int home = placement.homeIndexOf(shard);
        return hosts.contains(home)
                ? home
                : Collections.max(
                        hosts,
                        Comparator.comparing(
                                (Integer host) -> placement.affinityScore(host, shard), Long::compareUnsigned));
    }

    /**
     * Unassigns the fewest shards needed to make all quotas satisfiable: first from hosts above their quota, then from
     * zones above theirs, and finally as long as the total deficit exceeds the number of unassigned shards.
     */
    private void collectSurplus() {
        List<IntPredicate> evictionRules = List.of(
                quotas::isAboveMax,
                host -> quotas.isZoneAboveMax(host) && quotas.isAboveMin(host),
                host -> quotas.totalDeficit() > quotas.unassignedCount()
                        && quotas.isAboveMin(host)
                        && quotas.isZoneAboveMin(host));
        if (evictionRules.stream().anyMatch(this::matchesAnyHost)) {
            List<Integer> order = evictionOrder();
            evictionRules.forEach(mustEvict -> evictWhile(order, mustEvict));
        }
    }

    /**
     * A cheap check that usually avoids sorting the shards. The coordinator waits for this computation for every shard
     * it places.
     */
    private boolean matchesAnyHost(IntPredicate mustEvict) {
        return IntStream.range(0, placement.hosts().size()).anyMatch(mustEvict);
    }

    private void evictWhile(List<Integer> order, IntPredicate mustEvict) {
        for (int shard : order) {
            int host = owners[shard];
            if (host != NO_HOST && mustEvict.test(host)) {
                quotas.removeShardFrom(host);
                owners[shard] = NO_HOST;
                surplus.add(new ShardId(shard));
            }
        }
    }

    /** Returns the assigned shards in the order in which they should be moved. */
    private List<Integer> evictionOrder() {
        int[] ranks = new int[owners.length];
        long[] scores = new long[owners.length];
        List<Integer> order = new ArrayList<>();
        for (int shard = 0; shard < owners.length; shard++) {
            if (owners[shard] != NO_HOST) {
                int home = placement.homeIndexOf(shard);
                ranks[shard] = home == owners[shard] ? 2 : quotas.isBelowMin(home) ? 0 : 1;
                scores[shard] = placement.affinityScore(owners[shard], shard);
                order.add(shard);
            }
        }
        order.sort(Comparator.comparing((Integer shard) -> inUse.contains(new ShardId(shard)))
                .thenComparingInt(shard -> ranks[shard])
                .thenComparing(shard -> scores[shard], Long::compareUnsigned)
                .thenComparing(Comparator.naturalOrder()));
        return order;
    }
}
