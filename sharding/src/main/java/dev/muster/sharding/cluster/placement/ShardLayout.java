package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The coordinator's view of one entity type at one moment.
 *
 * @param placement the placement over the hosts that are eligible for shards
 * @param shardsByHost the shards on each registered address
 * @param moving the shards that are being handed off
 * @param peers the members that host the type
 */
@Pure
record ShardLayout(
        HomePlacement placement,
        Map<String, ? extends Collection<ShardId>> shardsByHost,
        Set<ShardId> moving,
        List<PlacementMember> peers) {

    /** Returns whether neither a membership change nor a rollout is under way. */
    boolean isStable() {
        return peers.size() == shardsByHost.size()
                && peers.stream()
                        .allMatch(peer -> peer.eligibility() == PlacementMember.Eligibility.ELIGIBLE
                                && shardsByHost.containsKey(peer.address()));
    }

    Collection<ShardId> shardsOn(String address) {
        Collection<ShardId> shards = shardsByHost.get(address);
        return shards == null ? List.of() : shards;
    }

    /** Returns whether the quotas over all shards still hold if one shard moves to {@code target}. */
    boolean meetsQuotasAfterMove(ShardId shard, String target) {
        SortedMap<String, List<ShardId>> after = new TreeMap<>();
        shardsByHost.forEach((address, shards) -> {
            List<ShardId> hosted = new ArrayList<>(shards);
            hosted.remove(shard);
            if (address.equals(target)) {
                hosted.add(shard);
            }
            after.put(address, hosted);
        });
        return ShardAllocation.of(placement, after).surplusShards().isEmpty();
    }

    /** Returns the address of each allocated shard. */
    SortedMap<ShardId, String> owners() {
        SortedMap<ShardId, String> owners = new TreeMap<>();
        shardsByHost.forEach((address, shards) -> shards.forEach(shard -> owners.put(shard, address)));
        return owners;
    }
}
