package dev.muster.runtime.view;

import com.typesafe.config.Config;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** Plugs the views into a node. */
public final class ViewFeature implements NodeFeature {
    private final ViewDeclarations declarations;
    private Map<ViewDefinition<?>, TableName> tables = Map.of();
    private volatile @Nullable NodeViews opened;

    public ViewFeature(ViewDeclarations declarations) {
        this.declarations = declarations;
    }

    public NodeViews views() {
        return Objects.requireNonNull(opened);
    }

    @Override
    public List<String> configure(Config config, List<EntityType<?>> hosted, ProtocolTable protocol) {
        tables = declarations.tables(hosted, protocol);
        return Stream.concat(tables.values().stream().map(TableName::role), CodeRoles.of(tables.keySet()).stream())
                .toList();
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        NodeViews views =
                new NodeViews(node.system().classicSystem(), tables, node.hasStore(), declarations.database());
        opened = views;
        hooks.closeLast().accept(views::stopWorkers);
        closeAfterHandOff(node.system(), views);
        hooks.whenJoined()
                .add(() -> views.start(
                        node.membership(), node.sharding().localShards().keySet()));
        if (!views.isEmpty()) {
            node.readiness().requireInline("views", views::whyNotReady);
        }
        hooks.metrics().add(metrics -> addMetrics(metrics, views.reports()));

        hooks.memberQueries()
                .put(ViewRows.LIST_QUERY, query -> CompletableFuture.completedFuture(ViewRows.listLocal(views)));
        hooks.memberQueries().put(ViewRows.FAILURES_QUERY, query -> ViewRows.listFailures(views, query));
        hooks.memberQueries().put(ViewRows.REBUILD_QUERY, query -> ViewRows.rebuild(views, query));
        ViewEndpoints endpoints = new ViewEndpoints(node.system());
        hooks.adminReads().put("/muster/views", request -> endpoints.listViews());
        hooks.adminReads().put("/muster/views/failures", endpoints::listFailures);
        hooks.adminCommands().put("/muster/views/rebuild", endpoints::rebuild);
        hooks.clusterProblems().put("viewProblems", endpoints::findProblems);
        hooks.consoleReports().put("views", () -> ViewsReport.of(AdminJson.toTree(endpoints.listViews())));
    }

    /** The coordinated shutdown may time out, or may have begun already, so the termination closes the views too. */
    private static void closeAfterHandOff(ActorSystem<?> system, NodeViews views) {
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "muster-close-views", () -> {
                    views.close();
                    return CompletableFuture.completedFuture(Done.done());
                });
        Object unused = system.getWhenTerminated().thenRun(views::close);
    }

    private static void addMetrics(MetricList metrics, List<ViewReport> views) {
        metrics.add(
                "muster_view_lag_seconds",
                "How long the oldest change that is not in the rows of a view has been waiting.",
                "view",
                byView(views, view -> view.lag().toMillis() / 1000.0));
        metrics.add(
                "muster_view_failed_entities",
                "Entities whose row in a view could not be computed.",
                "view",
                byView(views, ViewReport::failedEntities));
        metrics.add(
                "muster_view_building",
                "1 while this node knows that a view is being built and answers no queries.",
                "view",
                byView(views, view -> view.isBuilding() ? 1 : 0));
        metrics.add(
                "muster_view_worker",
                "1 while this node runs the worker that keeps the rows of a view current.",
                "view",
                byView(views, view -> view.hasWorker() ? 1 : 0));
        metrics.add(
                "muster_view_worker_failing",
                "1 while the worker of a view on this node is failing or cannot start.",
                "view",
                byView(views, view -> view.failure().isPresent() ? 1 : 0));
        metrics.add(
                "muster_view_written_rows_total",
                "Rows that the worker of a view on this node has written or removed.",
                "view",
                byView(views, ViewReport::rowsWritten));
        metrics.add(
                "muster_view_failures_total",
                "Failed attempts of this node to compute a row of a view.",
                "view",
                byView(views, ViewReport::failedAttempts));
        metrics.add(
                "muster_view_subscribers",
                "Subscribers of the pages of a view on this node.",
                "view",
                byView(views, ViewReport::subscribers));
    }

    private static Map<String, Number> byView(List<ViewReport> views, Function<ViewReport, Number> value) {
        return views.stream().collect(Collectors.toMap(view -> view.table().view(), value));
    }
}
