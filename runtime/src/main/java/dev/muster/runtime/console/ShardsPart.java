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
 * @param types the first {@value #MOST_TYPES} by name
 * @param unlisted how many further types there are
 */
record ShardsPart(long at, int shards, List<Type> types, int unlisted) implements Part {
    static final int MOST_TYPES = 30;
    static final int MOST_OWNERS = 6;

    /**
     * @param known whether this node could read the coordinator's table
     * @param owners the {@value #MOST_OWNERS} that own most, by address
     * @param otherOwners how many further members own some
     * @param otherShards how many those own together
     */
    record Type(String name, boolean known, List<Owner> owners, int otherOwners, int otherShards) {}

    record Owner(String address, int shards) {}

    static ShardsPart of(Allocations allocations, List<EntityType<?>> types, int shards) {
        List<String> names =
                types.stream().map(EntityType::name).sorted().limit(MOST_TYPES).toList();
        Map<String, SortedMap<String, Integer>> tables = allocations.read(names);
        List<Type> listed = names.stream()
                .map(name -> Optional.ofNullable(tables.get(name))
                        .map(table -> type(name, table))
                        .orElseGet(() -> new Type(name, false, List.of(), 0, 0)))
                .toList();
        return new ShardsPart(System.currentTimeMillis(), shards, listed, types.size() - names.size());
    }

    static Type type(String name, SortedMap<String, Integer> shardsByOwner) {
        List<Owner> all = shardsByOwner.entrySet().stream()
                .map(entry -> new Owner(entry.getKey(), entry.getValue()))
                .filter(owner -> owner.shards() > 0)
                .sorted(Comparator.comparingInt(Owner::shards).reversed())
                .toList();
        List<Owner> others = all.stream().skip(MOST_OWNERS).toList();
        List<Owner> first = all.stream()
                .limit(MOST_OWNERS)
                .sorted(Comparator.comparing(Owner::address))
                .toList();
        return new Type(
                name,
                true,
                first,
                others.size(),
                others.stream().mapToInt(Owner::shards).sum());
    }

    @Override
    public Part withoutUserData() {
        return this;
    }
}
