package dev.muster.runtime.node;

import dev.muster.membership.address.HostName;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.api.ApiDefinition;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiHandler;
import dev.muster.runtime.api.ApiServer;
import dev.muster.runtime.api.ApiSettings;
import dev.muster.runtime.join.ServerCertificates;
import dev.muster.runtime.shutdown.ResourceStack;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Owns a node's HTTP API, if it has one, from its start to its shutdown. Thread safe. */
public final class NodeApi {
    private final @Nullable ApiDefinition definition;

    private volatile @Nullable ApiDispatcher dispatcher;
    private volatile @Nullable URI address;

    /** Opens nothing yet; {@code definition} is null if the application has declared no API. */
    public NodeApi(@Nullable ApiDefinition definition) {
        this.definition = definition;
    }

    /** Prepares the API, which refuses requests until {@link #open} is called. */
    public void start(Node node, ResourceStack resources) {
        if (definition == null) {
            return;
        }
        ApiDispatcher started = resources.add(new ApiDispatcher(node, definition));
        dispatcher = started;
        if (started.settings().port() < 0) {
            node.closeFirst(started::drain);
        } else {
            startServer(node, started, resources);
        }
    }

    private void startServer(Node node, ApiDispatcher started, ResourceStack resources) {
        ApiSettings settings = started.settings();
        requireOwnPort(settings.port(), node.settings());
        ServerCertificates tls = ServerCertificates.startForApi(node.system().classicSystem());
        ApiServer server = resources.add(
                new ApiServer(started, tls == null ? null : tls::createEngine, NodeThreads.of(node.system())));
        int port;
        try {
            port = server.listen();
        } catch (IOException e) {
            throw new StartFailure(
                    "the HTTP API cannot listen on port " + settings.port() + " on " + settings.host() + " ("
                            + e.getMessage() + "); check muster.api.port and muster.api.host",
                    e);
        }
        node.closeFirst(server::drain);
        HostName host = HostName.of(settings.host());
        address = URI.create((tls == null ? "http://" : "https://")
                + (host.isWildcard() ? "localhost" : host.toUriHost()) + ":" + port);
    }

    private static void requireOwnPort(int port, NodeSettings settings) {
        boolean isWebPort = port == settings.web().port();
        if (port > 0 && (isWebPort || port == settings.network().address().bindPort())) {
            throw new StartFailure("muster.api.port is " + port + ", which is also "
                    + (isWebPort ? "muster.web-port" : "the port for cluster traffic")
                    + "; the HTTP API needs a port of its own");
        }
    }

    public URI address() {
        URI bound = address;
        if (bound == null) {
            throw new IllegalStateException(
                    "this node has no API server; start it with api(port, ...), or with api(...) and muster.api.port");
        }
        return bound;
    }

    /** Begins to serve requests, once the node has joined. */
    public void open() {
        ApiDispatcher started = dispatcher;
        if (started != null) {
            started.open();
        }
    }

    public Optional<ApiHandler> handler() {
        return Optional.ofNullable(dispatcher).map(ApiDispatcher::handler);
    }
}
