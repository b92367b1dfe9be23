package dev.muster.runtime.web;

import dev.muster.membership.risk.Risk;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.SocketPolicy;
import dev.muster.runtime.memory.HttpMemory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/** Gives a node the features of {@link Routes} that are not public API. */
public final class NodeRoutes {
    private NodeRoutes() {}

    /** Returns an empty table whose {@linkplain Routes#withToken protected routes} require the token. */
    public static Routes create(
            WebToken token,
            HttpMemory memory,
            Map<String, Integer> rejectionStatuses,
            BooleanSupplier hasNodeStopped,
            Predicate<Throwable> isLockBusy) {
        return new Routes(token, memory, new ErrorResponses(rejectionStatuses, hasNodeStopped, isLockBusy));
    }

    /**
     * Like {@link WebServer#start}, but with TLS.
     *
     * @param tls creates the engine for each connection; null for plain HTTP
     */
    public static WebServer startServer(
            String host,
            int port,
            List<String> names,
            Routes routes,
            SocketPolicy policy,
            NodeSockets sockets,
            @Nullable Supplier<SSLEngine> tls)
            throws IOException {
        return new WebServer(host, port, names, routes, WebServer.settingsFor(routes, policy), sockets, tls);
    }

    /**
     * Returns a view whose added routes keep working while the application's are flooded. They have their own handler
     * threads, spare event streams and memory for bodies.
     */
    public static Routes forOperators(Routes routes) {
        return routes.forOperators();
    }

    /** Returns the reasons why a node must not serve a table. */
    public static List<Risk> risksOf(Routes routes) {
        return routes.risks();
    }

    /** Returns the detail of the response to a request whose {@code Host} header is not accepted. */
    public static String describeRefusedHost(String header) {
        return "this node does not accept the host name [" + HostPolicy.quote(header)
                + "]; use its address, or add the name to muster.web-names. If that is the name of an upstream, let the proxy forward the Host header";
    }

    /** Ends the event streams of a server and refuses new ones, but keeps its port open. */
    public static void endStreams(WebServer server) {
        server.endStreams();
    }
}
