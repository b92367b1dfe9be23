package dev.muster.runtime.node;

import com.typesafe.config.Config;
import dev.muster.crdt.Crdts;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.admin.AdminRoutes;
import dev.muster.runtime.console.ConsoleRoutes;
import dev.muster.runtime.shutdown.Closing;
import dev.muster.runtime.web.EventStream;
import dev.muster.runtime.web.Pages;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.StandardRoutes;
import dev.muster.runtime.web.Token;
import dev.muster.runtime.web.WebServer;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The pages of a node, and who serves them: its own server, one of the application, or nobody. Thread safe. */
public final class NodePages {
    private final Sharding sharding;
    private final Crdts crdts;
    private final NodeLease lease;
    private final List<EntityType<?>> types;
    private final BiConsumer<Node, Routes> own;
    private final Token token;
    private volatile @Nullable Routes routes;
    private volatile @Nullable WebServer server;
    private @Nullable Pages embedded;

    /** @throws StartFailure if the file of the token cannot be used */
    public NodePages(
            Config config,
            Sharding sharding,
            Crdts crdts,
            NodeLease lease,
            List<EntityType<?>> types,
            BiConsumer<Node, Routes> own) {
        this.sharding = sharding;
        this.crdts = crdts;
        this.lease = lease;
        this.types = types;
        this.own = own;
        try {
            this.token = Token.in(config.getString("muster.web-token-file"));
        } catch (IllegalArgumentException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Answers operators who ask through other members, and starts the node's own server if the settings ask for one. */
    public void serve(Node node, Closing closing) throws IOException {
        AdminRoutes.answerMembers(node, sharding, lease, types, Version.text());
        NodeSettings.Web settings = node.settings().web();
        if (settings.port() < 0) {
            return;
        }
        WebServer started = WebServer.start(settings.host(), settings.port(), settings.names(), routes(node));
        server = closing.add(started);
        node.closeFirst(started::drain);
    }

    public URI address() {
        WebServer started = server;
        if (started == null) {
            throw new IllegalStateException("this node serves no pages; start it with web(0)");
        }
        return started.address();
    }

    public synchronized Pages embedded(Node node) {
        if (embedded == null) {
            embedded = new Pages(routes(node), node.settings().web().names());
            node.closeFirst(embedded);
        }
        return embedded;
    }

    List<EventStream> streams() {
        Routes filled = routes;
        return filled == null ? List.of() : filled.streams();
    }

    /** No route of the application hides those that watch the node, and none of the operator's hides one of the application. */
    private synchronized Routes routes(Node node) {
        Routes filled = routes;
        if (filled == null) {
            filled = token.routes();
            new StandardRoutes(node).addTo(filled);
            own.accept(node, filled);
            new AdminRoutes(node, types).addTo(filled);
            new ConsoleRoutes(node, sharding, crdts, lease, types).addTo(filled);
            routes = filled;
        }
        return filled;
    }
}
