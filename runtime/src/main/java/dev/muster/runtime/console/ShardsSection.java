package dev.muster.runtime.console;

import dev.muster.sharding.EntityType;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Who owns how many shards, in the whole cluster.
 *
 * @param at when this was seen, in milliseconds since 1970
 * @param shards how many each type has
 * @param types the first {@value #MAX_TYPES} by name
 * @param unlisted how many further types there are
 */
record ShardsSection(long at, int shards, List<TypeOwnership> types, int unlisted) implements ConsoleSection {
    static final int MAX_TYPES = 30;
    static final int MAX_OWNERS = 6;

    /**
     * @param known whether this node could read the coordinator's table
     * @param owners the {@value #MAX_OWNERS} that own most, by address
     * @param otherOwners how many further members own some
     * @param otherShards how many those own together
     */
    record TypeOwnership(String name, boolean known, List<Owner> owners, int otherOwners, int otherShards) {}

    record Owner(String address, int shards) {}

    static ShardsSection capture(ShardAllocationReader allocationReader, List<EntityType<?>> types, int shards) {
        List<String> names =
                types.stream().map(EntityType::name).sorted().limit(MAX_TYPES).toList();
        Map<String, SortedMap<String, Integer>> shardCountsByType = allocationReader.readShardCounts(names);
        List<TypeOwnership> listed = names.stream()
                .map(name -> Optional.ofNullable(shardCountsByType.get(name))
                        .map(shardsByOwner -> summarizeType(name, shardsByOwner))
                        .orElseGet(() -> new TypeOwnership(name, false, List.of(), 0, 0)))
                .toList();
        return new ShardsSection(System.currentTimeMillis(), shards, listed, types.size() - names.size());
    }

    static TypeOwnership summarizeType(String name, SortedMap<String, Integer> shardsByOwner) {
        List<Owner> all = shardsByOwner.entrySet().stream()
                .map(entry -> new Owner(entry.getKey(), entry.getValue()))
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
