package dev.muster.sharding.placement;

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
 * What the coordinator does about placement when members come and go: over whom a shard without a host is placed, and which
 * shards leave their host. Both answers come from one {@link ShardAllocation}, so a shard that is moved stays where it arrives.
 *
 * @param shards how many shards there are
 * @param maxConcurrentMoves how many shards may be on the move at the same time, 1 or more
 */
@Pure
public record PlacementPolicy(int shards, int maxConcurrentMoves) {
    /** Checks that both are positive. */
    public PlacementPolicy {
        if (shards < 1) {
            throw new IllegalArgumentException("shards must be at least 1, was " + shards);
        }
        if (maxConcurrentMoves < 1) {
            throw new IllegalArgumentException("maxConcurrentMoves must be at least 1, was " + maxConcurrentMoves);
        }
    }

    /**
     * The placement over those of the {@code registeredAddresses} addresses whose member may be given shards; empty when there is none.
     * A member that has not registered yet is not counted: shards placed on it would have no host.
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
     * Where shards are, beside where they belong.
     *
     * @param placement that of these addresses and peers, which whoever asks often keeps
     * @param shardsByHost the shards on each registered address
     */
    public ShardAllocation currentAllocation(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Collection<PlacementMember> peers) {
        Set<String> outdated = peers.stream()
                .filter(peer -> peer.eligibility() == PlacementMember.Eligibility.OUTDATED)
                .map(PlacementMember::address)
                .collect(Collectors.toCollection(TreeSet::new));
        return ShardAllocation.of(placement, shardsByHost, outdated);
    }

    /**
     * Whether to place all shards now, also those that nobody has asked for. A type that has needed the square root of them will need the rest, and each
     * alone would cost a write to other nodes. Not on a single host, where a write costs little, nor while a member is still to come or to go: the
     * shards would have to move again.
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
     * The shards that should leave their host now, lowest number first: the {@linkplain ShardAllocation#surplusShards() surplus}. None
     * while any member comes, goes or is unreachable, because the next change would move them
     * again, or while a host is not a member, because its shards are about to be given away.
     *
     * @param placement that of these addresses and peers, which whoever asks often keeps
     * @param shardsByHost the shards on each registered address
     * @param moving the shards that are on the move already
     */
    public SortedSet<ShardId> shardsToMove(
            HomePlacement placement,
            Map<String, ? extends Collection<ShardId>> shardsByHost,
            Set<ShardId> moving,
            Collection<PlacementMember> peers) {
        int allowed = maxConcurrentMoves - moving.size();
        if (allowed <= 0 || !isMembershipStable(shardsByHost.keySet(), peers)) {
            return Collections.emptySortedSet();
        }
        return currentAllocation(placement, excludeMoving(moving, shardsByHost), peers).surplusShards().stream()
                .limit(allowed)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static SortedMap<String, List<ShardId>> excludeMoving(
            Set<ShardId> moving, Map<String, ? extends Collection<ShardId>> shardsByHost) {
        SortedMap<String, List<ShardId>> staying = new TreeMap<>();
        shardsByHost.forEach((address, shards) -> staying.put(
                address,
                shards.stream().filter(shard -> !moving.contains(shard)).toList()));
        return staying;
    }

    private static boolean isMembershipStable(Set<String> registeredAddresses, Collection<PlacementMember> peers) {
        Set<String> addresses =
                peers.stream().map(PlacementMember::address).collect(Collectors.toCollection(TreeSet::new));
        return addresses.containsAll(registeredAddresses) && peers.stream().allMatch(PlacementPolicy::isEligible);
    }

    private static boolean isEligible(PlacementMember peer) {
        return switch (peer.eligibility()) {
            case ELIGIBLE, OUTDATED -> true;
            case JOINING_OR_LEAVING, UNREACHABLE -> false;
        };
    }
}
