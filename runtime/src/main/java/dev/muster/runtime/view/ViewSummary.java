package dev.muster.runtime.view;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One definition of a view, combined from the reports of the members that declare it. The component names are the JSON
 * field names.
 *
 * @param state {@code ready} or {@code building}
 * @param lagMillis null without a worker
 * @param failedEntities null without a worker, or if the worker has failed and lost the count
 * @param worker the address of the member that runs the worker; null if no member that replied does
 * @param failure why the worker is failing or cannot start, which may contain user data; or null
 * @param problems why the view needs attention, in phrases that follow its name and contain no user data
 * @param members the addresses of the members that declare this definition
 */
record ViewSummary(
        String name,
        String definition,
        String type,
        String state,
        @Nullable Long lagMillis,
        @Nullable Long failedEntities,
        @Nullable String worker,
        @Nullable String failure,
        List<String> problems,
        List<String> members) {
    private static final Duration MAX_NORMAL_LAG = Duration.ofMinutes(1);
    private static final Duration MAX_NORMAL_BUILD = Duration.ofMinutes(10);

    /** Two members can run a worker for a moment. The one in the worse condition is reported. */
    private static final Comparator<JsonNode> LEAST_INFORMATIVE_FIRST = Comparator.comparing(
                    (JsonNode row) -> row.path("worker").asBoolean())
            .thenComparing(row -> !row.path("failure").asText().isEmpty())
            .thenComparingLong(row -> row.path("lagMillis").asLong())
            .thenComparing(row -> row.path("building").asBoolean());

    /** Combines the members' {@link ViewRows.MemberView} rows, and orders the result by name. */
    static List<ViewSummary> combine(List<JsonNode> memberRows) {
        Map<String, List<JsonNode>> byDefinition = new TreeMap<>();
        for (JsonNode row : memberRows) {
            String key =
                    row.path("name").asText() + " " + row.path("definition").asText();
            byDefinition.computeIfAbsent(key, any -> new ArrayList<>()).add(row);
        }
        return byDefinition.values().stream().map(ViewSummary::of).toList();
    }

    private static ViewSummary of(List<JsonNode> memberRows) {
        JsonNode row = memberRows.stream().max(LEAST_INFORMATIVE_FIRST).orElseThrow();
        boolean hasWorker = row.path("worker").asBoolean();
        String failure = row.path("failure").asText();
        long failedEntities = row.path("failedEntities").asLong();
        return new ViewSummary(
                row.path("name").asText(),
                row.path("definition").asText(),
                row.path("type").asText(),
                row.path("building").asBoolean() ? "building" : "ready",
                hasWorker ? row.path("lagMillis").asLong() : null,
                hasWorker && (failure.isEmpty() || failedEntities > 0) ? failedEntities : null,
                hasWorker ? row.path("member").asText() : null,
                failure.isEmpty() ? null : failure,
                findProblems(row),
                memberRows.stream().map(other -> other.path("member").asText()).toList());
    }

    private static List<String> findProblems(JsonNode row) {
        List<String> problems = new ArrayList<>();
        if (!row.path("worker").asBoolean()) {
            problems.add("has no worker on any reachable member");
        } else if (!row.path("failure").asText().isEmpty()) {
            problems.add("has a failing worker");
        }
        if (row.path("lagMillis").asLong() > MAX_NORMAL_LAG.toMillis()) {
            problems.add("lags by more than " + MAX_NORMAL_LAG.toSeconds() + " s");
        }
        if (row.path("buildingMillis").asLong() > MAX_NORMAL_BUILD.toMillis()) {
            problems.add("has been building for more than " + MAX_NORMAL_BUILD.toMinutes() + " minutes");
        }
        long failed = row.path("failedEntities").asLong();
        if (failed > 0) {
            problems.add("has " + failed + (failed == 1 ? " failed entity" : " failed entities"));
        }
        return problems;
    }
}
