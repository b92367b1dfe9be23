package dev.muster.sharding.placement;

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
 * Where shards are, beside where they belong: which have to leave their host, and where one without a host goes. Shards are
 * sticky. One stays where it is as long as every host and every zone can have its share, which is its weighted mean, rounded
 * down or up; so the fullest host has the least that any table could give it. When shares are broken, no table that keeps
 * them moves fewer shards. Which ones move is decided by the {@link HomePlacement}: first those that go home, last those
 * that are at home.
 *
 * <p>Shards that nobody hosts yet count: while there are enough of them to fill up those that are short, nothing moves. A
 * shard that was moved is not moved again before the hosts change, however many are on the move and in whatever order they
 * arrive.
 *
 * <p>While hosts of two releases serve, each host and zone may have from nothing to a quarter more than its mean. So a shard moves once, when its
 * host is restarted, and then to one that has been, as long as that has room. Immutable.
 */
@Pure
public final class ShardAllocation {
    private static final int NO_HOST = -1;

    private final HomePlacement placement;
    private final ShardQuotas quotas;
    /** The hosts that are about to be restarted. */
    private final Set<Integer> outdatedHosts;

    /** The host of each shard, or nowhere. */
    private final int[] owners;

    private final SortedSet<ShardId> surplus = new TreeSet<>();

    private ShardAllocation(HomePlacement placement, int[] owners, Set<Integer> outdatedHosts) {
        this.placement = placement;
        this.owners = owners;
        this.outdatedHosts = outdatedHosts;
        this.quotas = computeQuotas(placement, owners, outdatedHosts);
        collectSurplus();
    }

    private static ShardQuotas computeQuotas(HomePlacement placement, int[] owners, Set<Integer> outdatedHosts) {
        ShardQuotas quotas = outdatedHosts.isEmpty()
                ? ShardQuotas.exact(placement.hosts(), owners.length)
                : ShardQuotas.relaxed(placement.hosts(), owners.length);
        Arrays.stream(owners).filter(host -> host != NO_HOST).forEach(quotas::addShardTo);
        return quotas;
    }

    /** The shards as they are now, in a cluster of one release. */
    public static ShardAllocation of(HomePlacement placement, Map<String, ? extends Collection<ShardId>> shardsByHost) {
        return of(placement, shardsByHost, Set.of());
    }

    /**
     * The shards as they are now.
     *
     * @param placement over the hosts that may be given shards
     * @param shardsByHost the shards on each address; what is on an address that may not be given any counts as on no host
     * @param outdatedHosts the addresses of hosts that are about to be restarted with another release
     */
    public static ShardAllocation of(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<String> outdatedHosts) {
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
        return new ShardAllocation(placement, owners, outdatedIndexes);
    }

    /** The shards that have to leave their host. */
    public SortedSet<ShardId> surplusShards() {
        return Collections.unmodifiableSortedSet(surplus);
    }

    /**
     * The address of the host that a shard that is on none goes to: home, if there is room; else, of the hosts with
     * room, the one that suits it best. The room grows with the number of shards that are hosted, up to the shares, so that
     * hosts that come one after the other, as in a rolling restart, do not fill up one after the other. A host that is about
     * to be restarted gets a shard only when no other has room.
     */
    public String hostFor(ShardId shard) {
        return placement.hosts().get(chooseHost(shard, quotas)).address();
    }

    /** As {@link #hostFor} for each of several shards, where each takes its room before the next is placed. */
    public SortedMap<ShardId, String> hostsFor(SortedSet<ShardId> shards) {
        ShardQuotas runningQuotas = computeQuotas(placement, owners, outdatedHosts);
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
     * Takes from their hosts the least number of shards after which all shares can be kept: from hosts above their share, from
     * zones above theirs, and while those that are short lack more than there is.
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

    /** As a rule none does, and then nothing needs to be put in order: the coordinator waits for this at each shard. */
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

    /** The shards that are on a host, the first to go first. */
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
        order.sort(Comparator.comparingInt((Integer shard) -> ranks[shard])
                .thenComparing(shard -> scores[shard], Long::compareUnsigned)
                .thenComparing(Comparator.naturalOrder()));
        return order;
    }
}
