package dev.muster.runtime.admin;

import dev.muster.membership.NodeLease;
import dev.muster.membership.swim.MembershipView;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;

/** The paths below {@code /muster}, which {@code muster ctl} uses. What changes something, or shows what users have stored or named, needs the token. */
public final class AdminRoutes {
    /** The role of a member that answers what an operator asks through another one. */
    public static final String ROLE = MembershipView.OWN_ROLES + "admin";

    private final Node node;
    private final List<EntityType<?>> types;

    /** For a node that may not have joined yet. */
    public AdminRoutes(Node node, List<EntityType<?>> types) {
        this.node = node;
        this.types = types;
    }

    /** Lets a node answer the other members until it stops; to be called once before it joins, whether it has pages or not. */
    public static void answerMembers(
            Node node, Sharding sharding, NodeLease lease, List<EntityType<?>> types, String version) {
        MemberAnswers answers = new MemberAnswers(node, sharding, lease, types, version);
        ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
        system.systemActorOf(AdminActor.props(answers::answer), AdminActor.NAME);
        system.registerOnTermination((Runnable) node.membership().onDecision(answers::decided)::close);
    }

    /** Adds the paths. */
    public void addTo(Routes routes) {
        ClusterPages cluster = new ClusterPages(node, types);
        EntityPages entities = new EntityPages(node, types);
        JournalPages journal = new JournalPages(node);
        routes.quick("/muster/members", json(request -> cluster.members()))
                .get("/muster/status", json(request -> cluster.status()))
                .get("/muster/shards", json(cluster::shards))
                .get("/muster/decisions", json(request -> cluster.decisions()))
                .get("/muster/journal", json(request -> journal.size()));
        routes.withToken()
                .get("/muster/where", json(cluster::where))
                .get("/muster/hot", json(cluster::hot))
                .get("/muster/locks", json(request -> cluster.locks()))
                .get("/muster/workflows/stuck", json(cluster::stuck))
                .get("/muster/entity", json(entities::entity))
                .get("/muster/events", json(entities::events))
                .post("/muster/log", json(cluster::log))
                .post("/muster/drain", json(cluster::drain))
                .post("/muster/journal/backup", json(request -> journal.backup()));
    }

    private Handler json(Function<WebRequest, Record> page) {
        return request -> {
            if (node.system().whenTerminated().isCompleted()) {
                return WebResponse.problem(503, "this node has stopped");
            }
            try {
                return WebResponse.json(AdminJson.write(page.apply(request))).with("Cache-Control", "no-store");
            } catch (Refusal refusal) {
                return WebResponse.problem(refusal.status(), String.valueOf(refusal.getMessage()));
            }
        };
    }
}
