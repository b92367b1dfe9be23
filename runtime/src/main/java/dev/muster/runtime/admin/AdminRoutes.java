package dev.muster.runtime.admin;

import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.view.NodeViews;
import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The HTTP routes under {@code /muster}, which {@code muster ctl} calls. Routes that change something or expose user
 * data require the token.
 */
public final class AdminRoutes {

    private final Node node;
    private final List<EntityType<?>> types;

    /** Creates the routes. The node need not have joined yet. */
    public AdminRoutes(Node node, List<EntityType<?>> types) {
        this.node = node;
        this.types = types;
    }

    /**
     * Starts the actor that replies to admin queries from other members. Call this once before the node joins, whether
     * or not it has a web server.
     */
    public static void startQueryActor(
            Node node, Sharding sharding, NodeLease lease, NodeViews views, List<EntityType<?>> types, String version) {
        MemberQueryHandler queryHandler = new MemberQueryHandler(node, sharding, lease, views, types, version);
        ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
        system.systemActorOf(AdminActor.props(queryHandler::handle), AdminActor.NAME);
        system.registerOnTermination((Runnable) node.membership().onDecision(queryHandler::recordDecision)::close);
    }

    public void addTo(Routes routes) {
        ClusterEndpoints cluster = new ClusterEndpoints(node, types);
        AdminStoreReads reads = new AdminStoreReads(node);
        EntityEndpoints entities = new EntityEndpoints(node, types, reads);
        MessageEndpoints messages = new MessageEndpoints(node, types);
        ErasureEndpoints erasures = new ErasureEndpoints(node);
        JournalEndpoints journal = new JournalEndpoints(node);
        routes.quick("/muster/members", jsonHandler(request -> cluster.listMembers()))
                .get("/muster/status", jsonHandler(request -> cluster.queryStatus()))
                .get("/muster/shards", jsonHandler(cluster::queryShards))
                .get("/muster/decisions", jsonHandler(request -> cluster.queryDecisions()))
                .get("/muster/journal", jsonHandler(request -> journal.readSize()));
        routes.withToken()
                .get("/muster/where", jsonHandler(cluster::locateEntity))
                .get("/muster/hot", jsonHandler(cluster::queryHotEntities))
                .get("/muster/locks", jsonHandler(request -> cluster.queryLocks()))
                .get("/muster/workflows/stuck", jsonHandler(cluster::queryStuckWorkflows))
                .get("/muster/entity", jsonHandler(entities::inspectEntity))
                .get("/muster/ids", jsonHandler(entities::listIds))
                .get("/muster/keys", jsonHandler(new KeyEndpoints(node)::listKeys))
                .get("/muster/erasures", jsonHandler(request -> erasures.listUnfinished()))
                .get("/muster/events", jsonHandler(entities::listEvents))
                .get("/muster/messages", jsonHandler(messages::queryOverdue))
                .post("/muster/messages/retry", jsonHandler(messages::retry))
                .post("/muster/messages/discard", jsonHandler(messages::discard))
                .post("/muster/limits/resume", jsonHandler(new LimitEndpoints(node, types)::resume))
                .post("/muster/log", jsonHandler(cluster::setLogLevel))
                .post("/muster/drain", jsonHandler(cluster::drainMember))
                .post("/muster/journal/backup", jsonHandler(request -> journal.createBackup()));
        addConsumerRoutes(routes);
        addViewRoutes(routes);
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

    private void addConsumerRoutes(Routes routes) {
        ConsumerEndpoints consumers = new ConsumerEndpoints(node);
        routes.withToken()
                .get("/muster/consumers", jsonHandler(consumers::listConsumers))
                .post("/muster/consumers/pause", jsonHandler(consumers::pause))
                .post("/muster/consumers/resume", jsonHandler(consumers::resume))
                .post("/muster/consumers/reset", jsonHandler(consumers::reset))
                .post("/muster/consumers/skip", jsonHandler(consumers::skip));
    }

    private void addViewRoutes(Routes routes) {
        ViewEndpoints views = new ViewEndpoints(node);
        routes.withToken()
                .get("/muster/views", jsonHandler(request -> views.listViews()))
                .get("/muster/views/failures", jsonHandler(views::listFailures))
                .post("/muster/views/rebuild", jsonHandler(views::rebuild));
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
            }
        };
    }
}
