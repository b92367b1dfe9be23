package dev.muster.runtime.admin;

import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityType;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The HTTP routes under {@code /muster}, which {@code muster ctl} calls. Routes that change something or expose user
 * data require the token.
 */
public final class AdminRoutes {

    private final NodeServices node;
    private final NodeHooks hooks;
    private final List<EntityType<?>> types;

    /** Creates the routes. The node need not have joined yet. */
    public AdminRoutes(NodeServices node, NodeHooks hooks) {
        this.node = node;
        this.hooks = hooks;
        this.types = node.types();
    }

    /**
     * Starts the actor that replies to admin queries from other members. Call this once before the node joins, whether
     * or not it has a web server.
     */
    public void startQueryActor(Runnable closeNode, String version) {
        MemberQueryHandler queryHandler = new MemberQueryHandler(node, hooks, closeNode, version);
        ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
        system.systemActorOf(AdminActor.props(queryHandler::handle), AdminActor.NAME);
        system.registerOnTermination((Runnable) node.membership().onDecision(queryHandler::recordDecision)::close);
    }

    public void addTo(Routes routes) {
        ClusterEndpoints cluster = new ClusterEndpoints(node);
        AdminStoreReads reads = new AdminStoreReads(node.system());
        EntityEndpoints entities = new EntityEndpoints(node.system(), types, reads);
        MessageEndpoints messages = new MessageEndpoints(node);
        ErasureEndpoints erasures = new ErasureEndpoints(node.system());
        JournalEndpoints journal = new JournalEndpoints(node);
        routes.quick("/muster/members", jsonHandler(request -> cluster.listMembers()))
                .get("/muster/status", jsonHandler(request -> cluster.queryStatus(hooks)))
                .get("/muster/shards", jsonHandler(cluster::queryShards))
                .get("/muster/decisions", jsonHandler(request -> cluster.queryDecisions()))
                .get("/muster/journal", jsonHandler(request -> journal.readSize()));
        routes.withToken()
                .get("/muster/where", jsonHandler(cluster::locateEntity))
                .get("/muster/hot", jsonHandler(cluster::queryHotEntities))
                .get("/muster/workflows/stuck", jsonHandler(cluster::queryStuckWorkflows))
                .get("/muster/entity", jsonHandler(entities::inspectEntity))
                .get("/muster/ids", jsonHandler(entities::listIds))
                .get("/muster/keys", jsonHandler(new KeyEndpoints(node)::listKeys))
                .get("/muster/erasures", jsonHandler(request -> erasures.listUnfinished()))
                .get("/muster/events", jsonHandler(entities::listEvents))
                .get("/muster/messages", jsonHandler(messages::queryOverdue))
                .post("/muster/erasures/force", jsonHandler(erasures::force))
                .post("/muster/messages/retry", jsonHandler(messages::retry))
                .post("/muster/messages/discard", jsonHandler(messages::discard))
                .post("/muster/limits/resume", jsonHandler(new LimitEndpoints(node, types)::resume))
                .post("/muster/log", jsonHandler(cluster::setLogLevel))
                .post("/muster/drain", jsonHandler(cluster::drainMember))
                .post("/muster/journal/backup", jsonHandler(request -> journal.createBackup()));
        hooks.adminReads().forEach((path, endpoint) -> routes.withToken().get(path, jsonHandler(endpoint)));
        hooks.adminCommands().forEach((path, endpoint) -> routes.withToken().post(path, jsonHandler(endpoint)));
        addWorkflowRoutes(routes, reads);
    }

    private void addWorkflowRoutes(Routes routes, AdminStoreReads reads) {
        WorkflowEndpoints workflows = new WorkflowEndpoints(node, types, reads);
        routes.withToken()
                .get("/muster/workflows", jsonHandler(workflows::list))
                .get("/muster/workflows/show", jsonHandler(workflows::show))
                .get("/muster/workflows/graph", jsonHandler(workflows::graph))
                .post("/muster/workflows/retry", jsonHandler(workflows::retry))
                .post("/muster/workflows/skip", jsonHandler(workflows::skip))
                .post("/muster/workflows/skip-action", jsonHandler(workflows::skipAction))
                .post("/muster/workflows/skip-compensation", jsonHandler(workflows::skipCompensation))
                .post("/muster/workflows/undo", jsonHandler(workflows::undo));
    }

    Handler jsonHandler(Function<WebRequest, Record> endpoint) {
        return request -> {
            if (node.system().whenTerminated().isCompleted()) {
                return WebResponse.problem(503, "this node has stopped");
            }
            try {
                return WebResponse.json(AdminJson.toJson(endpoint.apply(request)))
                        .with("Cache-Control", "no-store");
            } catch (AdminRequestException rejection) {
                return WebResponse.problem(rejection.status(), String.valueOf(rejection.getMessage()));
            } catch (IllegalArgumentException invalid) { // The endpoints check their parameters with it.
                return WebResponse.problem(400, String.valueOf(invalid.getMessage()));
            }
        };
    }
}
