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
    private static final String SCRIPT = "text/javascript; charset=utf-8";
    private static final Map<String, String> FILES = Map.of(
            "console.css", "text/css; charset=utf-8",
            "elements.js", SCRIPT,
            "views.js", SCRIPT,
            "connection.js", SCRIPT,
            "icon.svg", "image/svg+xml");

    /** Pages of the same site or of this machine may show the console in a frame: it has no button that changes anything. */
    private static final String POLICY = "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'self' http://127.0.0.1:* http://localhost:*";

    private final Snapshots snapshots;

    /** For a node that may not have joined yet. */
    public ConsoleRoutes(Node node, Sharding sharding, Crdts crdts, NodeLease lease, List<EntityType<?>> types) {
        int shards = node.settings().hosting().shards();
        Allocations allocations = new Allocations(node.system());
        this.snapshots = new Snapshots(Map.of(
                "cluster", () -> ClusterPart.of(node, lease, sharding.counters()),
                "shards", () -> ShardsPart.of(allocations, types, shards),
                "entities", () -> EntitiesPart.of(sharding, types),
                "presence", () -> PresencePart.of(crdts)));
    }

    /** Adds the paths. */
    public void addTo(Routes routes) {
        // No redirect from the one to the other, as only the browser knows under which prefix it has asked.
        routes.get("/console", request -> page(file("index.html")));
        routes.get("/console/", request -> page(file("index.html").replace("=\"console/", "=\"")));
        FILES.forEach((name, type) -> routes.get("/console/" + name, request -> WebResponse.of(200, type, file(name))));
        addFigures(routes, "/console", () -> snapshots.now().counts());
        addFigures(routes.withToken(), "/console/full", () -> snapshots.now().full());
    }

    private static void addFigures(Routes routes, String folder, Supplier<String> document) {
        routes.get(folder + "/state", request -> WebResponse.json(document.get()));
        routes.events(folder + "/events", document);
    }

    private static WebResponse page(String html) {
        return WebResponse.of(200, "text/html; charset=utf-8", html).with("Content-Security-Policy", POLICY);
    }

    private static String file(String name) throws IOException {
        try (InputStream in = ConsoleRoutes.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("the console's " + name + " is not on the class path");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
