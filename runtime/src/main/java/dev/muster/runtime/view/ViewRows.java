package dev.muster.runtime.view;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.ViewStatus;
import dev.muster.runtime.admin.AdminJson;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;

/** A member's replies to the queries about the views that it declares. No method blocks. */
final class ViewRows {
    static final String LIST_QUERY = "views";
    static final String FAILURES_QUERY = "view-failures";
    static final String REBUILD_QUERY = "view-rebuild";

    private static final Logger LOG = OneLineLogger.of(ViewRows.class);

    /**
     * What one member knows about a view.
     *
     * @param definition the fingerprint, which differs between releases that compute different rows
     * @param failure empty unless the worker is failing or cannot start
     */
    record MemberView(
            String name,
            String definition,
            String type,
            boolean worker,
            boolean building,
            long buildingMillis,
            long lagMillis,
            long failedEntities,
            String failure) {}

    /** The first row of a reply to {@link #FAILURES_QUERY}. */
    record FailureTotal(long failedEntities) {}

    record FailedEntity(String id, String since, String reason) {}

    record Discarded(String name) {}

    private ViewRows() {}

    static List<MemberView> listLocal(NodeViews views) {
        return views.reports().stream().map(ViewRows::toRow).toList();
    }

    static CompletionStage<List<? extends Record>> listFailures(NodeViews views, JsonNode query) {
        return views.status(query.path("name").asText()).thenApply(ViewRows::toFailureRows);
    }

    static CompletionStage<List<? extends Record>> rebuild(NodeViews views, JsonNode query) {
        String name = query.path("name").asText();
        LOG.info("An operator requested a rebuild of the view [{}]", name);
        return views.rebuild(name).thenApply(discarded -> List.of(new Discarded(name)));
    }

    private static MemberView toRow(ViewReport report) {
        return new MemberView(
                report.table().view(),
                report.table().fingerprint(),
                report.table().entityType(),
                report.hasWorker(),
                report.isBuilding(),
                report.buildingFor().toMillis(),
                report.lag().toMillis(),
                report.failedEntities(),
                AdminJson.abbreviateReason(report.failure().orElse("")));
    }

    private static List<? extends Record> toFailureRows(ViewStatus status) {
        List<Record> rows = new ArrayList<>();
        rows.add(new FailureTotal(status.failedEntities()));
        for (ViewStatus.Failure failure : status.failures()) {
            String since = failure.since().truncatedTo(ChronoUnit.SECONDS).toString();
            rows.add(new FailedEntity(failure.entityId(), since, failure.reason()));
        }
        return rows;
    }
}
