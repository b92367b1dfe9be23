package dev.muster.runtime.usage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The use of memory or time in the whole cluster, with the highest first.
 *
 * @param rows a row for each type and member
 * @param entities the {@value #MAX_ENTITIES} entities with the highest use
 * @param omitted how many rows were left out
 */
record UsageReport(List<JsonNode> rows, List<JsonNode> entities, List<MissingMember> missing, int omitted)
        implements ConsoleSection {
    static final int MAX_ENTITIES = 10;
    private static final int MAX_ROWS = 2000;

    static UsageReport of(QueryResult result, ToDoubleFunction<JsonNode> rank) {
        List<JsonNode> all =
                result.sorted(Comparator.comparingDouble(rank).reversed()).rows();
        List<JsonNode> types = all.stream().filter(row -> !row.has("id")).toList();
        return new UsageReport(
                types.stream().limit(MAX_ROWS).toList(),
                all.stream().filter(row -> row.has("id")).limit(MAX_ENTITIES).toList(),
                result.missing(),
                result.omitted() + Math.max(0, types.size() - MAX_ROWS));
    }

    @Override
    public ConsoleSection withoutUserData() {
        return new UsageReport(rows, List.of(), missing, omitted);
    }
}
