package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import java.util.List;
import java.util.Map;

/** Gives the console the responses of read-only admin routes. They contain user data. Calls block. */
public final class AdminReports {
    public static final WebRequest UNFILTERED = new WebRequest("GET", "/", Map.of(), Map.of(), "");

    private final ClusterEndpoints cluster;

    private final MessageEndpoints messages;
    private final WorkflowEndpoints workflows;
    private final EntityEndpoints entities;

    private final AdminRoutes routes;
    private final MemberQueryClient queryClient;

    /** Creates the reports. The node need not have joined yet. */
    public AdminReports(NodeServices node, NodeHooks hooks) {
        List<EntityType<?>> types = node.types();
        this.cluster = new ClusterEndpoints(node);

        this.messages = new MessageEndpoints(node);
        AdminStoreReads reads = new AdminStoreReads(node.system());
        this.workflows = new WorkflowEndpoints(node, types, reads);
        this.entities = new EntityEndpoints(node.system(), types, reads);

        this.routes = new AdminRoutes(node, hooks);
        this.queryClient = new MemberQueryClient(node.system());
    }

    /** Returns the response of {@code /muster/workflows/stuck}. */
    public JsonNode queryStuckWorkflows() {
        return AdminJson.toTree(cluster.queryStuckWorkflows(UNFILTERED));
    }

    /** Returns the response of {@code /muster/shards}. */
    public JsonNode queryShards() {
        return AdminJson.toTree(cluster.queryShards(UNFILTERED));
    }

    /** Returns the fields {@code rows} and {@code missing} of {@code /muster/status}. */
    public JsonNode queryReadiness() {
        return AdminJson.toTree(cluster.queryReadiness());
    }

    /** Returns the response of {@code /muster/messages}. */
    public JsonNode queryOverdueMessages() {
        return AdminJson.toTree(messages.queryOverdue(UNFILTERED));
    }

    /** Returns the subscription totals and the most notable sources of every member. Only a source's row has an id. */
    public JsonNode querySubscriptions() {
        return AdminJson.toTree(queryClient.queryAll(AdminJson.newObject().put("ask", SubscriptionRows.QUERY)));
    }

    /** Returns the response of {@code /muster/workflows/graph}. */
    public JsonNode describeGraph(String type) {
        return AdminJson.toTree(workflows.graph(new WebRequest("GET", "/", Map.of(), Map.of("type", type), "")));
    }

    /** Returns the handlers of the admin routes that look something up, by name. Their routes must require the token. */
    public Map<String, Handler> lookupHandlers() {
        return Map.of(
                "workflow", routes.jsonHandler(workflows::show),
                "workflows", routes.jsonHandler(workflows::list),
                "where", routes.jsonHandler(cluster::locateEntity),
                "entity", routes.jsonHandler(entities::inspectEntity));
    }
}
