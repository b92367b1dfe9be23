package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.ConsoleSection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One kind of work that is not progressing anywhere in the cluster, condensed from the response of an admin route.
 *
 * @param total the number of problems, including those that are not listed
 * @param problems the {@value #MAX_PROBLEMS} oldest problems
 * @param missing the members, shards or consumer shares that did not report, so that the total may be too low
 * @param paused the names of the consumers that are paused
 */
public record ProblemReport(int total, List<Problem> problems, List<String> missing, List<String> paused)
        implements ConsoleSection {
    static final int MAX_PROBLEMS = 20;

    /**
     * One problem.
     *
     * @param subject the name of an entity type or a consumer
     * @param since when it began, in epoch milliseconds
     * @param details null for clients without the token
     */
    record Problem(String subject, long since, @Nullable Details details) {}

    /**
     * The user data of a problem.
     *
     * @param id the entity's id, or empty; it is not truncated, because the page requests workflows by it
     * @param activity what is failing. A step's path and a reminder's name may contain user data
     */
    record Details(String id, boolean isWorkflow, String activity, String reason) {
        Details {
            activity = ConsoleSection.truncate(activity);
            reason = ConsoleSection.truncate(reason);
        }
    }

    static ProblemReport ofStuckWorkflows(JsonNode response, Set<String> workflowTypes) {
        return ofMemberRows(
                response,
                row -> new Details(
                        text(row, "id"),
                        workflowTypes.contains(text(row, "type")),
                        "at " + text(row, "step"),
                        text(row, "reason")));
    }

    static ProblemReport ofOverdueMessages(JsonNode response, Set<String> workflowTypes) {
        return ofMemberRows(
                response,
                row -> new Details(
                        text(row, "id"),
                        workflowTypes.contains(text(row, "type")),
                        describeOverdueItem(row),
                        text(row, "lastFailure")));
    }

    public static ProblemReport ofStalledConsumers(JsonNode response) {
        List<Problem> problems = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        List<String> paused = new ArrayList<>();
        for (JsonNode consumer : response.path("rows")) {
            String name = text(consumer, "name");
            for (JsonNode share : consumer.path("failures")) {
                String activity = describeStalledShare(share, text(consumer, "type"));
                problems.add(new Problem(name, since(share), new Details("", false, activity, text(share, "reason"))));
            }
            if (consumer.path("paused").asBoolean()) {
                paused.add(name);
            }
            int missingShares = consumer.path("missingShares").size();
            if (missingShares > 0) {
                missing.add(formatCount(missingShares, "share") + " of " + name);
            }
        }
        return keepOldest(problems, 0, missing, paused);
    }

    private static ProblemReport ofMemberRows(JsonNode response, Function<JsonNode, Details> toDetails) {
        List<Problem> problems = new ArrayList<>();
        Set<List<String>> seen = new HashSet<>();
        for (JsonNode row : response.path("rows")) {
            // During a move, both the old and the new owner of a shard may report the same problem.
            if (seen.add(List.of(text(row, "type"), text(row, "id"), text(row, "key")))) {
                problems.add(new Problem(text(row, "type"), since(row), toDetails.apply(row)));
            }
        }
        List<String> missing = response.path("missing").findValuesAsText("member");
        return keepOldest(problems, response.path("omitted").asInt(), missing, List.of());
    }

    private static ProblemReport keepOldest(
            List<Problem> problems, int omitted, List<String> missing, List<String> paused) {
        List<Problem> oldest = problems.stream()
                .sorted(Comparator.comparingLong(Problem::since))
                .limit(MAX_PROBLEMS)
                .toList();
        return new ProblemReport(problems.size() + omitted, oldest, missing, paused);
    }

    private static String describeOverdueItem(JsonNode row) {
        if (text(row, "kind").equals("entity")) {
            return "cannot start · " + formatCount(row.path("attempts").asInt(), "attempt");
        }
        String target = row.hasNonNull("receiverType")
                ? " to " + text(row, "receiverType") + " [" + text(row, "receiverId") + "]"
                : " [" + text(row, "key") + "]";
        return text(row, "kind") + " " + text(row, "request") + target + " · "
                + formatCount(row.path("attempts").asInt(), "attempt");
    }

    private static String describeStalledShare(JsonNode share, String entityType) {
        String event = share.has("id")
                ? " at event " + text(share, "sequenceNr") + " of " + entityType + " [" + text(share, "id") + "]"
                : "";
        return "share " + text(share, "share") + event + " · "
                + formatCount(share.path("attempts").asInt(), "attempt");
    }

    private static String formatCount(int count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    private static long since(JsonNode row) {
        return Instant.parse(text(row, "since")).toEpochMilli();
    }

    private static String text(JsonNode row, String field) {
        return row.path(field).asText("");
    }

    @Override
    public ConsoleSection withoutUserData() {
        List<Problem> withoutDetails = problems.stream()
                .map(problem -> new Problem(problem.subject(), problem.since(), null))
                .toList();
        return new ProblemReport(total, withoutDetails, missing, paused);
    }
}
