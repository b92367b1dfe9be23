package dev.muster.runtime.view;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The views of the whole cluster, condensed from the response of an admin route.
 *
 * @param total the number of views, including those that are not listed
 * @param views up to {@value #MAX_VIEWS} views, beginning with those that need attention
 * @param missing the members that did not report
 */
record ViewsReport(int total, List<Row> views, List<String> missing) implements ConsoleSection {
    static final int MAX_VIEWS = 30;

    /**
     * One definition of a view. The figures are null if they are unknown.
     *
     * @param failure why the worker is failing; null if it is not, and for clients without the token
     */
    record Row(
            String name,
            String type,
            String state,
            @Nullable Long lagMillis,
            @Nullable Long failedEntities,
            @Nullable String worker,
            List<String> problems,
            @Nullable String failure) {
        Row withoutFailure() {
            return new Row(name, type, state, lagMillis, failedEntities, worker, problems, null);
        }
    }

    static ViewsReport of(JsonNode response) {
        JsonNode rows = response.path("rows");
        return new ViewsReport(
                rows.size(),
                rows.valueStream()
                        .map(ViewsReport::toRow)
                        .sorted(Comparator.comparing(row -> row.problems().isEmpty()))
                        .limit(MAX_VIEWS)
                        .toList(),
                response.path("missing").findValuesAsText("member"));
    }

    private static Row toRow(JsonNode row) {
        return new Row(
                row.path("name").asText(),
                row.path("type").asText(),
                row.path("state").asText(),
                numberOrNull(row.path("lagMillis")),
                numberOrNull(row.path("failedEntities")),
                row.path("worker").textValue(),
                row.path("problems").valueStream().map(JsonNode::asText).toList(),
                row.hasNonNull("failure")
                        ? ConsoleSection.truncate(row.path("failure").asText())
                        : null);
    }

    private static @Nullable Long numberOrNull(JsonNode value) {
        return value.isNumber() ? value.asLong() : null;
    }

    @Override
    public ConsoleSection withoutUserData() {
        return new ViewsReport(total, views.stream().map(Row::withoutFailure).toList(), missing);
    }
}
