package dev.muster.runtime.api;

import com.typesafe.config.Config;
import dev.muster.membership.address.HostName;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.tls.ServerCertificates;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Plugs the HTTP API into a node. It refuses requests until the node has joined. Thread safe. */
public final class ApiFeature implements NodeFeature {
    private final List<Consumer<Api>> declarations;
    private final Supplier<Node> forHooks;
    private @Nullable ApiDefinition definition;

    private volatile @Nullable ApiDispatcher dispatcher;
    private volatile @Nullable URI address;

    /** Creates the feature. The application's hooks get their node from {@code forHooks}. */
    public ApiFeature(List<Consumer<Api>> declarations, Supplier<Node> forHooks) {
        this.declarations = declarations;
        this.forHooks = forHooks;
    }

    @Override
    public List<String> configure(Config config, List<EntityType<?>> hosted, ProtocolTable protocol) {
        definition = ApiDefinition.create(declarations, config, protocol);
        return List.of();
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        hooks.metrics().add(this::addMetrics);
        if (definition == null) {
            return;
        }
        RejectionStatuses.install(definition, node.system());
        ApiDispatcher started = new ApiDispatcher(forHooks.get(), definition);
        dispatcher = started;
        hooks.closeLast().accept(started);
        hooks.whenJoined().add(started::open);
        if (started.settings().port() < 0) {
            hooks.closeFirst().accept(started::drain);
        } else {
            startServer(node, started, hooks);
        }
    }

    private void addMetrics(MetricList metrics) {
        ApiMetrics api = handler().map(ApiMetrics::of).orElseGet(ApiMetrics::none);
        metrics.add(
                "muster_api_calls_total", "Responses of the HTTP API, by problem type.", "result", api.callsByResult());
        metrics.add(
                "muster_api_requests_in_progress",
                "Calls to the HTTP API that have no response yet.",
                api.requestsInProgress());
    }

    private void startServer(NodeServices node, ApiDispatcher started, NodeHooks hooks) {
        ApiSettings settings = started.settings();
        requireOwnPort(settings.port(), node.settings());
        ServerCertificates tls = ServerCertificates.startForApi(node.system().classicSystem());
        ApiServer server = new ApiServer(
                started,
                tls == null ? null : tls::createEngine,
                NodeThreads.of(node.system()),
                NodeSockets.of(node.system()));
        hooks.closeLast().accept(server);
        int port;
        try {
            port = server.listen();
        } catch (IOException e) {
            throw new StartFailure(
                    "the HTTP API cannot listen on port " + settings.port() + " on " + settings.host() + " ("
                            + e.getMessage() + "); check muster.api.port and muster.api.host",
                    e);
        }
        hooks.closeFirst().accept(server::drain);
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

    public Optional<URI> findAddress() {
        return Optional.ofNullable(address);
    }

    public URI address() {
        URI bound = address;
        if (bound == null) {
            throw new IllegalStateException(
                    "this node has no API server; start it with api(port, ...), or with api(...) and muster.api.port");
        }
        return bound;
    }

    public Optional<ApiHandler> handler() {
        return Optional.ofNullable(dispatcher).map(ApiDispatcher::handler);
    }
}
