package dev.muster.runtime.console;

import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.runtime.pekko.ShardAllocationReader;
import dev.muster.sharding.EntityType;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The console section about shard ownership across the cluster.
 *
 * @param at when the data was captured, in epoch milliseconds
 * @param shards the number of shards per entity type
 * @param types the first {@value #MAX_TYPES} entity types in name order
 * @param unlisted the number of further types
 */
record ShardsSection(long at, int shards, List<TypeOwnership> types, int unlisted) implements ConsoleSection {
    static final int MAX_TYPES = 30;
    static final int MAX_OWNERS = 6;

    /**
     * The owners of the shards of one entity type.
     *
     * @param known whether this node could read the coordinator's state
     * @param owners the {@value #MAX_OWNERS} members with the most shards, sorted by address
     * @param otherOwners the number of further members that own shards
     * @param otherShards the total number of shards on those further members
     */
    record TypeOwnership(String name, boolean known, List<Owner> owners, int otherOwners, int otherShards) {}

    record Owner(String address, int shards) {}

    static ShardsSection capture(ShardAllocationReader allocationReader, List<EntityType<?>> types, int shards) {
        List<String> names =
                types.stream().map(EntityType::name).sorted().limit(MAX_TYPES).toList();
        Map<String, SortedMap<String, List<Integer>>> allocations = allocationReader.readAllocations(names);
        List<TypeOwnership> listed = names.stream()
                .map(name -> Optional.ofNullable(allocations.get(name))
                        .map(shardsByOwner -> summarizeType(name, shardsByOwner))
                        .orElseGet(() -> new TypeOwnership(name, false, List.of(), 0, 0)))
                .toList();
        return new ShardsSection(System.currentTimeMillis(), shards, listed, types.size() - names.size());
    }

    static TypeOwnership summarizeType(String name, SortedMap<String, List<Integer>> shardsByOwner) {
        List<Owner> all = shardsByOwner.entrySet().stream()
                .map(entry -> new Owner(entry.getKey(), entry.getValue().size()))
                .filter(owner -> owner.shards() > 0)
                .sorted(Comparator.comparingInt(Owner::shards).reversed())
                .toList();
        List<Owner> others = all.stream().skip(MAX_OWNERS).toList();
        List<Owner> first = all.stream()
                .limit(MAX_OWNERS)
                .sorted(Comparator.comparing(Owner::address))
                .toList();
        return new TypeOwnership(
                name,
                true,
                first,
                others.size(),
                others.stream().mapToInt(Owner::shards).sum());
    }

    @Override
    public ConsoleSection withoutUserData() {
        return this;
    }
}
