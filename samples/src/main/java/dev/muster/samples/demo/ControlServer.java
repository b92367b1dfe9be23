package dev.muster.samples.demo;

import dev.muster.runtime.web.Handler;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.runtime.web.WebServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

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
        TourLease tour = controls.tour();
        Routes routes = new Routes();
        DemoPages.registerFiles(routes);
        CONSOLE_FILES.forEach(file -> routes.resource("/console/" + file, "dev/muster/runtime/console/" + file));
        routes.get("/control", request -> WebResponse.json(DemoState.toJson(controls.view(visitors.tally()))));
        routes.post("/control/tour/begin", guarded(request -> tour.begin(tourId(request))));
        routes.post("/control/tour/renew", guarded(request -> tour.narrate(tourId(request), request.body())));
        routes.post("/control/tour/end", guarded(request -> tour.end(tourId(request))));
        routes.post("/control/add", control(tour, request -> controls.addNode()));
        routes.post("/control/heal", control(tour, request -> controls.heal()));
        routes.post("/control/kill/{node}", control(tour, request -> controls.kill(request.parameter("node"))));
        routes.post("/control/stop/{node}", control(tour, request -> controls.stop(request.parameter("node"))));
        routes.post("/control/pause/{node}", control(tour, request -> controls.pause(request.parameter("node"))));
        routes.post("/control/resume/{node}", control(tour, request -> controls.resume(request.parameter("node"))));
        routes.post("/control/cut/{node}", control(tour, request -> controls.cutOff(request.parameter("node"))));
        WebServer server = WebServer.start("127.0.0.1", 0, List.of(), routes);
        controls.announceLauncher(server.address());
        return server;
    }

    private static String tourId(WebRequest request) {
        return request.query("tour").orElseThrow(() -> new IllegalStateException("The request must name its tour"));
    }

    /** A control is pressed either by the tour, which sends its id, or by a visitor. */
    private static Handler control(TourLease tour, Action action) {
        return guarded(request -> {
            Optional<String> id = request.query("tour");
            if (id.isPresent()) {
                tour.performStep(id.get(), () -> action.perform(request));
            } else {
                tour.takeOver(() -> action.perform(request));
            }
        });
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
