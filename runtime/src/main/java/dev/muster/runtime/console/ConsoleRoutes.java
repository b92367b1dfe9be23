package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.admin.AdminReports;
import dev.muster.runtime.admin.AdminViews;
import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.pekko.ShardAllocationReader;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The HTTP routes under {@code /console}: a read-only page and the data behind it. No data is collected until a client
 * requests it.
 */
public final class ConsoleRoutes {
    private static final Map<String, String> MEDIA_TYPE_BY_EXTENSION =
            Map.of("js", "text/javascript; charset=utf-8", "css", "text/css; charset=utf-8", "svg", "image/svg+xml");
    private static final List<String> FILES = List.of(
            "console.css",
            "picture.css",
            "elements.js",
            "tabs.js",
            "picture.js",
            "ring.js",
            "trends.js",
            "cluster.js",
            "views.js",
            "problems.js",
            "subscriptions.js",
            "entity-views.js",
            "sources.js",
            "layout.js",
            "graph.js",
            "workflow.js",
            "lookup.js",
            "usage.js",
            "connection.js",
            "icon.svg");

    /**
     * Pages from the same origin or from this machine may embed the console in a frame. That is safe because the
     * console cannot change anything.
     */
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; "
                    + "frame-ancestors 'self' http://127.0.0.1:* http://localhost:*";

    private final ConsoleSnapshotCache snapshotCache;
    private final PictureCache pictureCache;
    private final AdminReports reports;
    private final NodeServices node;
    private final List<String> typeNames;
    private final Set<String> workflowTypes;
    private final Map<String, Supplier<ConsoleSection>> featureReports;

    /** Creates the routes. The node need not have joined yet. */
    public ConsoleRoutes(NodeServices node, NodeHooks hooks) {
        this.featureReports = hooks.consoleReports();
        Sharding sharding = node.sharding();
        List<EntityType<?>> types = node.types();
        int shards = node.settings().hosting().shards();
        ShardAllocationReader allocationReader = new ShardAllocationReader(node.system());
        List<EntityType<?>> applicationTypes =
                types.stream().filter(AdminViews::isApplicationType).toList();
        this.node = node;
        this.typeNames =
                applicationTypes.stream().map(EntityType::name).sorted().toList();
        this.workflowTypes = types.stream()
                .filter(type -> Workflow.class.isAssignableFrom(type.type()))
                .map(EntityType::name)
                .collect(Collectors.toSet());
        List<String> features = new ArrayList<>();
        if (!workflowTypes.isEmpty()) {
            features.add("workflows");
        }
        if (types.stream().anyMatch(type -> type.name().equals("muster-consumer"))) {
            features.add("consumers");
        }
        this.snapshotCache = new ConsoleSnapshotCache(Map.of(
                "cluster", () -> ClusterSection.capture(node, features, typeNames),
                "entities", () -> EntitiesSection.capture(sharding, types),
                "presence", () -> PresenceSection.capture(node.crdts())));
        Map<String, Supplier<RingPicture>> rings = new TreeMap<>();
        applicationTypes.forEach(type -> rings.put(
                type.name(),
                () -> RingPicture.of(
                        type.name(),
                        shards,
                        allocationReader
                                .readAllocations(List.of(type.name()))
                                .getOrDefault(type.name(), new TreeMap<>()),
                        sharding.shards(type.type()))));
        this.pictureCache = new PictureCache(() -> MembershipPicture.capture(node), rings);
        this.reports = new AdminReports(node, hooks);
    }

    public void addTo(Routes routes) {
        // Serve both paths without a redirect, because only the browser knows the prefix that a proxy may have added.
        routes.get("/console", request -> htmlResponse(readResource("index.html")));
        routes.get(
                "/console/", request -> htmlResponse(readResource("index.html").replace("=\"console/", "=\"")));
        for (String name : FILES) {
            String type = Objects.requireNonNull(MEDIA_TYPE_BY_EXTENSION.get(name.substring(name.indexOf('.') + 1)));
            routes.get("/console/" + name, request -> WebResponse.of(200, type, readResource(name)));
        }
        routes.get(
                "/console/picture",
                request -> WebResponse.json(
                        pictureCache.current(request.query("type").orElse(""))));
        addDataRoutes(routes, "/console", () -> snapshotCache.current().redacted());
        addDataRoutes(
                routes.withToken(),
                "/console/full",
                () -> snapshotCache.current().full());
        addReportRoutes(
                routes,
                "stuck-workflows",
                () -> ProblemReport.ofStuckWorkflows(reports.queryStuckWorkflows(), workflowTypes));

        addReportRoutes(
                routes,
                "overdue-messages",
                () -> ProblemReport.ofOverdueMessages(reports.queryOverdueMessages(), workflowTypes));
        featureReports.forEach((name, report) -> addReportRoutes(routes, name, report));
        addReportRoutes(routes, "subscriptions", () -> SubscriptionReport.of(reports.querySubscriptions()));
        addReportRoutes(routes, "readiness", () -> ReadinessReport.of(reports.queryReadiness()));
        addReportRoutes(
                routes,
                "shards",
                () -> ShardsSection.of(
                        reports.queryShards(),
                        typeNames,
                        node.settings().hosting().shards()));
        routes.withToken().get("/console/full/workflow-types", request -> WebResponse.json(describeWorkflowTypes()));
        reports.lookupHandlers().forEach((name, handler) -> routes.withToken().get("/console/full/" + name, handler));
    }

    private String describeWorkflowTypes() {
        Map<String, JsonNode> graphsByType = new TreeMap<>();
        workflowTypes.forEach(type -> graphsByType.put(type, reports.describeGraph(type)));
        return AdminJson.toJson(graphsByType);
    }

    /** Reports query other members, so they are separate from the state document, which must never wait for those. */
    private void addReportRoutes(Routes routes, String name, Supplier<ConsoleSection> query) {
        SharedReport report = new SharedReport(query, this::describeMembers, System::nanoTime);
        routes.get(
                "/console/" + name, request -> WebResponse.json(report.current().redacted()));
        routes.withToken()
                .get(
                        "/console/full/" + name,
                        request -> WebResponse.json(report.current().full()));
    }

    private List<String> describeMembers() {
        return node.membership().members().stream()
                .map(member -> member.node() + " " + member.status() + " " + member.isReachable())
                .toList();
    }

    private static void addDataRoutes(Routes routes, String pathPrefix, Supplier<String> document) {
        routes.get(pathPrefix + "/state", request -> WebResponse.json(document.get()));
        routes.withPublicAccess().events(pathPrefix + "/events", document);
    }

    private static WebResponse htmlResponse(String html) {
        return WebResponse.of(200, "text/html; charset=utf-8", html)
                .with("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    }

    private static String readResource(String name) throws IOException {
        try (InputStream in = ConsoleRoutes.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("the console's " + name + " is not on the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
