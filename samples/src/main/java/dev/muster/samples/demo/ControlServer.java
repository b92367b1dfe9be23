package dev.muster.samples.demo;

import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.runtime.web.WebServer;
import java.io.IOException;
import java.util.List;

/**
 * Serves the demo page with its {@link DemoControls} on loopback. It runs in the launcher, so the page outlives every
 * node. The page reads its measurements of the cluster from the nodes themselves.
 */
final class ControlServer {
    /** The files that draw the cluster and the ring. A node serves them as part of its console. */
    private static final List<String> CONSOLE_FILES =
            List.of("elements.js", "picture.js", "trends.js", "ring.js", "picture.css");

    private interface Action {
        void perform(WebRequest request) throws IOException, InterruptedException;
    }

    private ControlServer() {}

    static WebServer start(DemoControls controls, SimulatedVisitors visitors) throws IOException {
        Routes routes = new Routes();
        DemoPages.registerFiles(routes);
        CONSOLE_FILES.forEach(file -> routes.resource("/console/" + file, "dev/muster/runtime/console/" + file));
        routes.get("/control", request -> WebResponse.json(DemoState.toJson(controls.view(visitors.tally()))));
        routes.post("/control/add", guarded(request -> controls.addNode()));
        routes.post("/control/heal", guarded(request -> controls.heal()));
        routes.post("/control/kill/{node}", guarded(request -> controls.kill(request.parameter("node"))));
        routes.post("/control/stop/{node}", guarded(request -> controls.stop(request.parameter("node"))));
        routes.post("/control/pause/{node}", guarded(request -> controls.pause(request.parameter("node"))));
        routes.post("/control/resume/{node}", guarded(request -> controls.resume(request.parameter("node"))));
        routes.post("/control/cut/{node}", guarded(request -> controls.cutOff(request.parameter("node"))));
        return WebServer.start("127.0.0.1", 0, List.of(), routes);
    }

    /** The server accepts pages from every port of this machine, but only the demo's own page may act. */
    private static Handler guarded(Action action) {
        return request -> {
            String ownOrigin = "http://" + request.header("Host").orElse("");
            if (!request.header("Origin").orElse(ownOrigin).equals(ownOrigin)) {
                return WebResponse.problem(403, "Only the demo's own page may use its controls");
            }
            try {
                action.perform(request);
                return WebResponse.noContent();
            } catch (IllegalStateException | IOException e) {
                return WebResponse.problem(409, String.valueOf(e.getMessage()));
            }
        };
    }
}
