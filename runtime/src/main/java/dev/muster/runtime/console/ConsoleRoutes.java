package dev.muster.runtime.console;

import dev.muster.crdt.Crdts;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The paths below {@code /console}: a page that only reads, and its figures. Nothing is read or counted before somebody asks. */
public final class ConsoleRoutes {
    private static final String JAVASCRIPT_TYPE = "text/javascript; charset=utf-8";
    private static final Map<String, String> MEDIA_TYPE_BY_FILE = Map.of(
            "console.css", "text/css; charset=utf-8",
            "elements.js", JAVASCRIPT_TYPE,
            "views.js", JAVASCRIPT_TYPE,
            "connection.js", JAVASCRIPT_TYPE,
            "icon.svg", "image/svg+xml");

    /** Pages of the same site or of this machine may show the console in a frame: it has no button that changes anything. */
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; "
                    + "frame-ancestors 'self' http://127.0.0.1:* http://localhost:*";

    private final ConsoleSnapshotCache snapshotCache;

    /** For a node that may not have joined yet. */
    public ConsoleRoutes(Node node, Sharding sharding, Crdts crdts, NodeLease lease, List<EntityType<?>> types) {
        int shards = node.settings().hosting().shards();
        ShardAllocationReader allocationReader = new ShardAllocationReader(node.system());
        this.snapshotCache = new ConsoleSnapshotCache(Map.of(
                "cluster", () -> ClusterSection.capture(node, lease, sharding.counters()),
                "shards", () -> ShardsSection.capture(allocationReader, types, shards),
                "entities", () -> EntitiesSection.capture(sharding, types),
                "presence", () -> PresenceSection.capture(crdts)));
    }

    /** Adds the paths. */
    public void addTo(Routes routes) {
        // No redirect from the one to the other, as only the browser knows under which prefix it has asked.
        routes.get("/console", request -> htmlResponse(readResource("index.html")));
        routes.get(
                "/console/", request -> htmlResponse(readResource("index.html").replace("=\"console/", "=\"")));
        MEDIA_TYPE_BY_FILE.forEach((name, type) ->
                routes.get("/console/" + name, request -> WebResponse.of(200, type, readResource(name))));
        addDataRoutes(routes, "/console", () -> snapshotCache.current().redacted());
        addDataRoutes(
                routes.withToken(),
                "/console/full",
                () -> snapshotCache.current().full());
    }

    private static void addDataRoutes(Routes routes, String pathPrefix, Supplier<String> document) {
        routes.get(pathPrefix + "/state", request -> WebResponse.json(document.get()));
        routes.events(pathPrefix + "/events", document);
    }

    private static WebResponse htmlResponse(String html) {
        return WebResponse.of(200, "text/html; charset=utf-8", html)
                .with("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    }

    private static String readResource(String name) throws IOException {
        try (InputStream in = ConsoleRoutes.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("the console's " + name + " is not on the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
