package dev.muster.runtime.view;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.admin.AdminRequestException;
import dev.muster.runtime.admin.MemberQueryClient;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.admin.QueryParameters;
import dev.muster.runtime.web.WebRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Implements the admin routes of views. They query the members that declare views, so this node need not declare any,
 * and members of a version without views are not asked. Calls block.
 */
final class ViewEndpoints {
    private final MemberQueryClient queryClient;

    record ViewList(List<ViewSummary> rows, List<MissingMember> missing, int omitted) {}

    /** A view that needs attention. It contains no user data. */
    record ViewProblems(String name, List<String> problems) {}

    /**
     * The response of {@code /muster/views/failures}.
     *
     * @param failedEntities the total, including those that are not listed
     */
    record FailureList(String name, long failedEntities, List<FailureRow> rows, List<MissingMember> missing) {}

    record FailureRow(String definition, String type, String id, String since, String reason) {}

    record RebuildResult(String name, List<String> definitions, List<MissingMember> missing) {}

    ViewEndpoints(ActorSystem<?> system) {
        this.queryClient = new MemberQueryClient(system);
    }

    ViewList listViews() {
        return listViewsExcept(Set.of());
    }

    /** Returns the views that need attention, without waiting again for members that have just failed to reply. */
    List<ViewProblems> findProblems(Set<String> skipped) {
        return listViewsExcept(skipped).rows().stream()
                .filter(view -> !view.problems().isEmpty())
                .map(view -> new ViewProblems(view.name(), view.problems()))
                .distinct()
                .toList();
    }

    FailureList listFailures(WebRequest request) {
        String name = QueryParameters.requireString(request, "name");
        ViewList views = listViews();
        long total = 0;
        List<FailureRow> failures = new ArrayList<>();
        for (ViewSummary view : requireDefinitions(views, name)) {
            List<JsonNode> rows = queryDeclaringMember(
                    view, ViewRows.FAILURES_QUERY, "the failures of the view [" + name + "] could not be read");
            total += rows.get(0).path("failedEntities").asLong();
            for (JsonNode row : rows.subList(1, rows.size())) {
                failures.add(new FailureRow(
                        view.definition(),
                        view.type(),
                        row.path("id").asText(),
                        row.path("since").asText(),
                        row.path("reason").asText()));
            }
        }
        return new FailureList(name, total, failures, views.missing());
    }

    RebuildResult rebuild(WebRequest request) {
        String name = QueryParameters.requireString(request, "name");
        ViewList views = listViews();
        List<ViewSummary> definitions = requireDefinitions(views, name);
        for (ViewSummary view : definitions) {
            queryDeclaringMember(
                    view,
                    ViewRows.REBUILD_QUERY,
                    "the rebuild of the view [" + name + "] was not confirmed, but may have begun");
        }
        return new RebuildResult(
                name, definitions.stream().map(ViewSummary::definition).toList(), views.missing());
    }

    private ViewList listViewsExcept(Set<String> skippedAddresses) {
        QueryResult result = queryClient.queryMembers(
                (node, roles) -> !skippedAddresses.contains(node.address())
                        && roles.stream().anyMatch(TableName::isRole),
                AdminJson.newObject().put("ask", ViewRows.LIST_QUERY));
        return new ViewList(ViewSummary.combine(result.rows()), result.missing(), result.omitted());
    }

    /** Returns the definitions of a view, of which there can be several during a rolling release. */
    private static List<ViewSummary> requireDefinitions(ViewList views, String name) {
        List<ViewSummary> definitions =
                views.rows().stream().filter(view -> view.name().equals(name)).toList();
        if (!definitions.isEmpty()) {
            return definitions;
        }
        List<String> names =
                views.rows().stream().map(ViewSummary::name).distinct().toList();
        if (views.missing().isEmpty()) {
            throw new IllegalArgumentException("the cluster has no view [" + name + "]; it has " + names);
        }
        throw new AdminRequestException(
                503,
                "the members that responded have no view [" + name + "], only " + names + "; "
                        + describe(views.missing()));
    }

    /** Prefers the member that runs the worker, because it can begin a rebuild at once. */
    private List<JsonNode> queryDeclaringMember(ViewSummary view, String queryName, String failureMessage) {
        String address =
                Objects.requireNonNullElse(view.worker(), view.members().get(0));
        ObjectNode query = AdminJson.newObject().put("ask", queryName).put("name", view.name());
        QueryResult result = queryClient.queryMatching(node -> node.address().equals(address), query);
        if (result.rows().isEmpty()) {
            String cause = result.missing().isEmpty() ? address + " is no longer a member" : describe(result.missing());
            throw new AdminRequestException(503, failureMessage + ": " + cause);
        }
        return result.rows();
    }

    private static String describe(List<MissingMember> missing) {
        return missing.stream()
                .map(member -> member.member() + " " + member.reason())
                .collect(Collectors.joining("; "));
    }
}
