package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The coordinator's rules for membership changes: which hosts are eligible for an unassigned shard, and which shards to
 * rebalance. Both decisions come from the same {@link ShardAllocation}, so a moved shard stays on the host where it
 * arrives.
 *
 * @param shards the total number of shards
 * @param maxConcurrentMoves how many shards may be in transit at the same time; at least 1
 */
@Pure
public record PlacementPolicy(int shards, int maxConcurrentMoves) {
    public PlacementPolicy {
        if (shards < 1) {
            throw new IllegalArgumentException("shards must be at least 1, was " + shards);
        }
        if (maxConcurrentMoves < 1) {
            throw new IllegalArgumentException("maxConcurrentMoves must be at least 1, was " + maxConcurrentMoves);
        }
    }

    /**
     * Computes the placement over the eligible members whose region has registered, or returns empty if there are none.
     * Unregistered members are left out because they could not start the shards placed on them.
     */
    public Optional<HomePlacement> computePlacement(
            Set<String> registeredAddresses, Collection<PlacementMember> peers) {
        List<PlacementHost> hosts = peers.stream()
                .filter(PlacementPolicy::isEligible)
                .map(PlacementMember::host)
                .filter(host -> registeredAddresses.contains(host.address()))
                .distinct()
                .toList();
        return hosts.isEmpty() ? Optional.empty() : Optional.of(HomePlacement.of(hosts, shards));
    }

    /**
     * Combines the placement with the current location of the shards.
     *
     * @param placement the placement for these addresses and members, which frequent callers cache
     * @param shardsByHost the shards on each registered address
     */
    public ShardAllocation currentAllocation(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Collection<PlacementMember> peers) {
        return ShardAllocation.of(placement, shardsByHost, outdatedHosts(peers));
    }

    private static Set<String> outdatedHosts(Collection<PlacementMember> peers) {
        return peers.stream()
                .filter(peer -> peer.eligibility() == PlacementMember.Eligibility.OUTDATED)
                .map(PlacementMember::address)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns whether to allocate all shards now, including those that have not been requested. An entity type that
     * uses the square root of its shard count is likely to need the rest, and allocating each one separately would cost
     * a replicated write.
     *
     * <p>The result is false on a single host, where writes are cheap, and while a member is joining or leaving,
     * because the shards would have to move again.
     *
     * @param shardsByHost the shards on each registered address
     */
    public boolean shouldPreallocateAll(
            Map<String, ? extends Collection<ShardId>> shardsByHost, Collection<PlacementMember> peers) {
        long placed = shardsByHost.values().stream().mapToLong(Collection::size).sum();
        return placed * placed >= shards
                && shardsByHost.size() > 1
                && shardsByHost.size() == peers.size()
                && isMembershipStable(shardsByHost.keySet(), peers);
    }

    /**
     * Returns the {@linkplain ShardAllocation#surplusShards() surplus shards} that should start moving now, in
     * ascending order. The result is empty while any member is joining, leaving or unreachable, because the next
     * membership change would move the shards again. It is also empty while a registered host is no longer a member,
     * because its shards are about to be reallocated.
     *
     * @param placement the placement for these addresses and members, which frequent callers cache
     * @param shardsByHost the shards on each registered address
     * @param moving the shards that are already in transit
     */
    public SortedSet<ShardId> shardsToMove(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<ShardId> moving,
            Collection<PlacementMember> peers) {
        return shardsToMove(placement, shardsByHost, moving, peers, Set.of());
    }

    /** Like the public overload, but selects shards that are {@code inUse} only if no others will do. */
    SortedSet<ShardId> shardsToMove(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<ShardId> moving,
            Collection<PlacementMember> peers,
            Set<ShardId> inUse) {
        int allowed = maxConcurrentMoves - moving.size();
        if (allowed <= 0 || !isMembershipStable(shardsByHost.keySet(), peers)) {
            return Collections.emptySortedSet();
        }
        ShardAllocation allocation =
                ShardAllocation.of(placement, excludeMoving(moving, shardsByHost), outdatedHosts(peers), shards, inUse);
        return allocation.surplusShards().stream().limit(allowed).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the next shards to take from hosts that get none, so that each keeps at most the average of all hosts. */
    Map<String, SortedSet<ShardId>> shardsAboveAverage(
            Collection<String> hosts,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Collection<PlacementMember> peers) {
        Map<String, SortedSet<ShardId>> surplus = new TreeMap<>();
        if (!hosts.isEmpty() && isMembershipStable(shardsByHost.keySet(), peers)) {
            long kept = (long) Math.ceil(shardsByHost.values().stream()
                    .mapToInt(Collection::size)
                    .average()
                    .orElse(0));
            shardsByHost.forEach((host, hosted) -> {
                if (hosts.contains(host) && hosted.size() > kept) {
                    surplus.put(
                            host,
                            hosted.stream()
                                    .sorted()
                                    .skip(kept)
                                    .limit(maxConcurrentMoves)
                                    .collect(Collectors.toCollection(TreeSet::new)));
                }
            });
        }
        return surplus;
    }

    private static SortedMap<String, List<ShardId>> excludeMoving(
            Set<ShardId> moving, Map<String, ? extends Collection<ShardId>> shardsByHost) {
        SortedMap<String, List<ShardId>> staying = new TreeMap<>();
        shardsByHost.forEach((address, shards) -> staying.put(
                address,
                shards.stream().filter(shard -> !moving.contains(shard)).toList()));
        return staying;
    }

    static boolean isMembershipStable(Set<String> registeredAddresses, Collection<PlacementMember> peers) {
        Set<String> addresses =
                peers.stream().map(PlacementMember::address).collect(Collectors.toCollection(TreeSet::new));
        return addresses.containsAll(registeredAddresses) && peers.stream().allMatch(PlacementPolicy::isEligible);
    }

    static boolean isEligible(PlacementMember peer) {
        return switch (peer.eligibility()) {
            case ELIGIBLE, OUTDATED -> true;
            case JOINING_OR_LEAVING, UNREACHABLE -> false;
        };
    }
}
