package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.Comparator;
import java.util.List;

/**
 * The shards that run on each member, condensed from the response that {@code muster ctl shards} prints.
 *
 * @param shards the number of shards per entity type
 * @param types the first {@value #MAX_TYPES} entity types in name order
 * @param unlisted the number of further types
 * @param missing the members that did not report
 */
record ShardsSection(int shards, List<TypeOwnership> types, int unlisted, List<String> missing)
        implements ConsoleSection {
    static final int MAX_TYPES = 30;
    static final int MAX_OWNERS = 6;

    /**
     * The owners of the shards of one entity type.
     *
     * @param owners the {@value #MAX_OWNERS} members with the most shards, sorted by address
     * @param otherOwners the number of further members that own shards
     * @param otherShards the total number of shards on those further members
     */
    record TypeOwnership(String name, List<Owner> owners, int otherOwners, int otherShards) {}

    record Owner(String address, int shards) {}

    static ShardsSection of(JsonNode response, List<String> types, int shards) {
        List<TypeOwnership> listed = types.stream()
                .limit(MAX_TYPES)
                .map(name -> summarizeType(
                        name,
                        response.path("rows")
                                .valueStream()
                                .filter(row -> row.path("type").asText().equals(name))
                                .map(row -> new Owner(
                                        row.path("member").asText(),
                                        row.path("shards").asInt()))
                                .toList()))
                .toList();
        return new ShardsSection(
                shards,
                listed,
                types.size() - listed.size(),
                response.path("missing").findValuesAsText("member"));
    }

    static TypeOwnership summarizeType(String name, List<Owner> owners) {
        List<Owner> all = owners.stream()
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
                first,
                others.size(),
                others.stream().mapToInt(Owner::shards).sum());
    }

    @Override
    public ConsoleSection withoutUserData() {
        return this;
    }
}
