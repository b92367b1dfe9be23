package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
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
 * Presents several entity types to the balancers as one, and makes each type follow the result. Its table names the
 * host that each shard number should have in all types. The table starts from where the shards are, so a new
 * coordinator moves none that are already together. Not thread safe.
 */
@Pure
final class PlacementGroup {
    private final SortedSet<String> types;
    private final SortedMap<ShardId, String> table = new TreeMap<>();

    /** The latest layout of each type whose shards can move. */
    private final SortedMap<String, ShardLayout> layouts = new TreeMap<>();

    /** The reports of each host, by type, until it has sent one for every type. */
    private final Map<String, SortedMap<String, LoadReport>> partialReports = new TreeMap<>();

    PlacementGroup(SortedSet<String> types) {
        this.types = types;
    }

    /** Returns the hosts for unassigned shards of one type, which the other types then choose too. */
    SortedMap<ShardId, String> hostsFor(SortedSet<ShardId> shards, PlacementPolicy policy, ShardLayout layout) {
        Set<String> eligible = layout.placement().hosts().stream()
                .map(PlacementHost::address)
                .collect(Collectors.toCollection(TreeSet::new));
        adopt(layout);
        table.entrySet().removeIf(entry -> shards.contains(entry.getKey()) && !eligible.contains(entry.getValue()));
        assignMissing(shards, policy, layout);
        SortedMap<ShardId, String> hosts = new TreeMap<>(table);
        hosts.keySet().retainAll(shards);
        return hosts;
    }

    /**
     * Records the layout of one type and returns that of the group, in which a shard is moving until it has arrived in
     * every type. It is empty while the types have different hosts, which they could otherwise chase forever.
     */
    Optional<ShardLayout> merge(String type, ShardLayout layout) {
        layouts.put(type, layout);
        boolean haveSameHosts = layouts.size() == types.size()
                && layouts.values().stream()
                        .allMatch(other -> other.peers().equals(layout.peers())
                                && other.shardsByHost()
                                        .keySet()
                                        .equals(layout.shardsByHost().keySet()));
        if (!haveSameHosts) {
            return Optional.empty();
        }
        table.values().retainAll(layout.shardsByHost().keySet());
        Set<ShardId> moving = new TreeSet<>();
        for (ShardLayout each : layouts.values()) {
            adopt(each);
            moving.addAll(each.moving());
            moving.addAll(misplacedShards(each));
        }
        return Optional.of(new ShardLayout(layout.placement(), shardsByHost(layout), moving, layout.peers()));
    }

    /** Pauses the whole group until the type has a layout again. */
    void suspend(String type) {
        layouts.remove(type);
    }

    /** Gives shards their planned hosts, or else those that the quotas choose. */
    void reassign(SortedSet<ShardId> shards, Map<ShardId, String> planned, PlacementPolicy policy, ShardLayout layout) {
        shards.forEach(shard -> table.compute(shard, (key, former) -> planned.get(shard)));
        assignMissing(shards, policy, layout);
    }

    /** Returns the shards of one type that should start moving to their hosts in the table. */
    SortedSet<ShardId> shardsToMove(PlacementPolicy policy, ShardLayout layout) {
        boolean mayMove =
                PlacementPolicy.isMembershipStable(layout.shardsByHost().keySet(), layout.peers());
        return misplacedShards(layout).stream()
                .filter(shard -> !layout.moving().contains(shard))
                .limit(
                        mayMove
                                ? Math.max(
                                        0,
                                        policy.maxConcurrentMoves()
                                                - layout.moving().size())
                                : 0)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the sum of a host's reports once it has sent one for every type. */
    Optional<LoadReport> addReport(String type, String address, LoadReport report) {
        SortedMap<String, LoadReport> reports = partialReports.computeIfAbsent(address, key -> new TreeMap<>());
        reports.put(type, report);
        if (reports.size() < types.size()) {
            return Optional.empty();
        }
        partialReports.remove(address);
        return Optional.of(LoadReport.sumOf(reports.values()));
    }

    private void adopt(ShardLayout layout) {
        layout.owners().forEach((shard, owner) -> table.putIfAbsent(shard, owner));
    }

    private void assignMissing(SortedSet<ShardId> shards, PlacementPolicy policy, ShardLayout layout) {
        SortedSet<ShardId> missing = new TreeSet<>(shards);
        missing.removeAll(table.keySet());
        if (!missing.isEmpty()) {
            table.putAll(policy.currentAllocation(layout.placement(), shardsByHost(layout), layout.peers())
                    .hostsFor(missing));
        }
    }

    private List<ShardId> misplacedShards(ShardLayout layout) {
        return layout.owners().entrySet().stream()
                .filter(owner -> !owner.getValue().equals(table.get(owner.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the table's shards for each host of a layout. */
    private SortedMap<String, List<ShardId>> shardsByHost(ShardLayout layout) {
        SortedMap<String, List<ShardId>> shards = new TreeMap<>();
        layout.shardsByHost().keySet().forEach(address -> shards.put(address, new ArrayList<>()));
        table.forEach((shard, address) ->
                shards.getOrDefault(address, new ArrayList<>()).add(shard));
        return shards;
    }
}
