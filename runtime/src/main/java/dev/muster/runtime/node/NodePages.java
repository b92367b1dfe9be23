package dev.muster.runtime.node;

import com.typesafe.config.Config;
import dev.muster.crdt.Crdts;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.admin.AdminRoutes;
import dev.muster.runtime.api.RejectionStatuses;
import dev.muster.runtime.console.ConsoleRoutes;
import dev.muster.runtime.join.ServerCertificates;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.shutdown.ResourceStack;
import dev.muster.runtime.view.NodeViews;
import dev.muster.runtime.web.EventStream;
import dev.muster.runtime.web.NodeRoutes;
import dev.muster.runtime.web.Pages;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.StandardRoutes;
import dev.muster.runtime.web.WebServer;
import dev.muster.runtime.web.WebToken;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Owns a node's HTTP routes, and makes them available to the built-in web server, to the application's own server, or
 * to both. The routes are built on first use. Thread safe.
 */
public final class NodePages {
    private final Sharding sharding;
    private final Crdts crdts;
    private final NodeLease lease;
    private final List<EntityType<?>> types;
    private final BiConsumer<Node, Routes> applicationRoutes;
    private final WebToken token;
    private final int maxStreams;
    private volatile @Nullable Routes routes;
    private volatile @Nullable WebServer server;
    private @Nullable Pages embedded;

    /**
     * Reads the token, but opens no server yet.
     *
     * @throws StartFailure if the token file cannot be used, or the limit of streams is invalid
     */
    public NodePages(
            Config config,
            Sharding sharding,
            Crdts crdts,
            NodeLease lease,
            List<EntityType<?>> types,
            BiConsumer<Node, Routes> applicationRoutes) {
        this.sharding = sharding;
        this.crdts = crdts;
        this.lease = lease;
        this.types = types;
        this.applicationRoutes = applicationRoutes;
        this.maxStreams = config.getInt("muster.web-max-streams");
        try {
            if (maxStreams < 1) {
                throw new IllegalArgumentException("muster.web-max-streams must be positive, was " + maxStreams);
            }
            this.token = WebToken.fromFile(config.getString("muster.web-token-file"));
        } catch (IllegalArgumentException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Starts the actor for admin queries from other members, and the built-in web server if it is enabled. */
    public void start(Node node, NodeViews views, ResourceStack resources) throws IOException {
        Set<String> hostedNames = sharding.localShards().keySet();
        List<EntityType<?>> hosted =
                types.stream().filter(type -> hostedNames.contains(type.name())).toList();
        AdminRoutes.startQueryActor(node, sharding, lease, views, hosted, MusterVersion.current());
        NodeSettings.Web settings = node.settings().web();
        if (settings.port() < 0) {
            return;
        }
        ServerCertificates tls = ServerCertificates.startForWeb(node.system().classicSystem());
        WebServer started = NodeRoutes.startServer(
                settings.host(),
                settings.port(),
                settings.names(),
                getOrCreateRoutes(node),
                tls == null ? null : tls::createEngine);
        server = resources.add(started);
        node.closeFirst(started::drain);
    }

    public URI address() {
        WebServer started = server;
        if (started == null) {
            throw new IllegalStateException(
                    "this node has no web server; start it with web(port) or set muster.web-port");
        }
        return started.address();
    }

    public synchronized Pages getOrCreateEmbeddedPages(Node node) {
        if (embedded == null) {
            embedded = new Pages(getOrCreateRoutes(node), node.settings().web().names());
            node.closeFirst(embedded);
        }
        return embedded;
    }

    int openStreamCount() {
        Routes built = routes;
        return built == null ? 0 : built.openStreamCount();
    }

    long cutOffStreamCount() {
        Routes built = routes;
        return built == null ? 0 : built.cutOffStreamCount();
    }

    List<EventStream> eventStreams() {
        Routes built = routes;
        return built == null ? List.of() : built.streams();
    }

    /**
     * The first matching route wins, so the order matters: application routes cannot shadow the health routes, and
     * admin and console routes cannot shadow application routes.
     */
    private synchronized Routes getOrCreateRoutes(Node node) {
        Routes built = routes;
        if (built == null) {
            built = NodeRoutes.create(token, HttpMemory.of(node.system()), RejectionStatuses.of(node.system()))
                    .limitStreams(maxStreams);
            Routes forOperators = NodeRoutes.forOperators(built);
            new StandardRoutes(node).addTo(forOperators);
            applicationRoutes.accept(node, built);
            new AdminRoutes(node, types).addTo(forOperators);
            new ConsoleRoutes(node, sharding, crdts, lease, types).addTo(forOperators);
            routes = built;
        }
        return built;
    }
}
