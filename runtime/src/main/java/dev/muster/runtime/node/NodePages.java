package dev.muster.runtime.node;

import com.typesafe.config.Config;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.admin.AdminRoutes;
import dev.muster.runtime.api.RejectionStatuses;
import dev.muster.runtime.console.ConsoleRoutes;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.SocketPolicy;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.tls.ServerCertificates;
import dev.muster.runtime.web.EventStream;
import dev.muster.runtime.web.NodeRoutes;
import dev.muster.runtime.web.Pages;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.StandardRoutes;
import dev.muster.runtime.web.WebServer;
import dev.muster.runtime.web.WebToken;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns a node's HTTP routes, and makes them available to the built-in web server, to the application's own server, or
 * to both. The routes are built on first use. Thread safe.
 */
public final class NodePages {
    private final NodeServices node;
    private final NodeHooks hooks;
    private final Consumer<AutoCloseable> closeAfterLeaving;
    private final Consumer<Routes> applicationRoutes;
    private final Supplier<List<Metric>> metrics;
    private final WebToken token;
    private final int maxStreams;
    private final SocketPolicy socketPolicy;
    private final NodeSockets sockets;
    private volatile @Nullable Routes routes;
    private volatile @Nullable WebServer server;

    @GuardedBy("this")
    private @Nullable Pages embedded;

    /**
     * Reads the token, but opens no server yet.
     *
     * @throws StartFailure if the token file cannot be used, or the limit of streams is invalid
     */
    public NodePages(
            NodeServices node,
            NodeHooks hooks,
            Consumer<AutoCloseable> closeAfterLeaving,
            Consumer<Routes> applicationRoutes,
            Supplier<List<Metric>> metrics) {
        this.node = node;
        this.hooks = hooks;
        this.closeAfterLeaving = closeAfterLeaving;
        this.applicationRoutes = applicationRoutes;
        this.metrics = metrics;
        this.sockets = NodeSockets.of(node.system());
        Config config = node.system().settings().config();
        this.maxStreams = config.getInt("muster.web-max-streams");
        try {
            if (maxStreams < 1) {
                throw new IllegalArgumentException("muster.web-max-streams must be positive, was " + maxStreams);
            }
            this.socketPolicy = SocketPolicy.read(config);
            this.token = WebToken.fromFile(config.getString("muster.web-token-file"));
        } catch (IllegalArgumentException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Starts the built-in web server if it is enabled. */
    public void start() throws IOException {
        NodeSettings.Web settings = node.settings().web();
        if (settings.port() < 0) {
            return;
        }
        ServerCertificates tls = ServerCertificates.startForWeb(node.system().classicSystem());
        WebServer started = NodeRoutes.startServer(
                settings.host(),
                settings.port(),
                settings.names(),
                getOrCreateRoutes(),
                socketPolicy,
                sockets,
                tls == null ? null : tls::createEngine);
        server = started;
        closeAfterLeaving.accept(started); // Health checks and metrics are needed during the hand-off.
        hooks.closeLast().accept(() -> NodeRoutes.endStreams(started)); // Their callbacks may still use the node.
        hooks.closeFirst().accept(started::drain);
    }

    public URI address() {
        WebServer started = server;
        if (started == null) {
            throw new IllegalStateException(
                    "this node has no web server; start it with web(port) or set muster.web-port");
        }
        return started.address();
    }

    public synchronized Pages getOrCreateEmbeddedPages() {
        if (embedded == null) {
            embedded = new Pages(getOrCreateRoutes(), node.settings().web().names());
            hooks.closeFirst().accept(embedded);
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

    Map<String, Long> socketFallbacks() {
        return sockets.fallbacksByReason();
    }

    List<EventStream> eventStreams() {
        Routes built = routes;
        return built == null ? List.of() : built.streams();
    }

    /**
     * The first matching route wins, so the order matters: application routes cannot shadow the health routes, and
     * admin and console routes cannot shadow application routes.
     */
    private synchronized Routes getOrCreateRoutes() {
        Routes built = routes;
        if (built == null) {
            BooleanSupplier hasStopped = ShutdownProgress.whenStopped(node.system())::isDone;
            built = NodeRoutes.create(
                            token,
                            HttpMemory.of(node.system()),
                            RejectionStatuses.of(node.system()),
                            hasStopped,
                            NotAcquired.class::isInstance)
                    .limitStreams(maxStreams);
            Routes forOperators = NodeRoutes.forOperators(built);
            new StandardRoutes(hasStopped, node.membership(), node.readiness(), metrics).addTo(forOperators);
            applicationRoutes.accept(built);
            new AdminRoutes(node, hooks).addTo(forOperators);
            new ConsoleRoutes(node, hooks).addTo(forOperators);
            requireSafe(built);
            routes = built;
        }
        return built;
    }

    private void requireSafe(Routes table) {
        try {
            AcceptedRisks.of(node.system().settings().config()).require(NodeRoutes.risksOf(table));
        } catch (IllegalStateException refusal) {
            throw new StartFailure(String.valueOf(refusal.getMessage()), refusal);
        }
    }
}
