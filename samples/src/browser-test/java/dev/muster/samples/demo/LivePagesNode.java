package dev.muster.samples.demo;

import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebResponse;
import dev.muster.samples.Counter;
import dev.muster.sharding.FeedPosition;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** The application of {@link DeploymentBrowserIT}: a page with one stream of each kind. */
public final class LivePagesNode {
    private static final String PAGE = """
            <!doctype html>
            <title>Live</title>
            <link rel="icon" href="/favicon.svg">
            <script type="module" src="/page.js"></script>
            <p id="api"></p><p id="watch"></p><p id="feed"></p><p id="room"></p><p id="problems"></p>
            """;

    private static final String SCRIPT = """
            import { listen } from "/muster-events.js";

            const show = (id) => (text) => (document.getElementById(id).textContent = text);
            const append = (id) => (text) => document.getElementById(id).append(`${text} `);
            const report = (name) => (detail) => append("problems")(`${name}:${JSON.stringify(detail)}`);
            const problems = { gap: report("gap"), failed: report("failed"), refused: report("refused") };
            const names = (members) => members.flatMap(({ key, sessions }) => sessions.map(() => key)).join(" ");

            listen("/entities/Counter/c/Get/watch", { message: show("api"), ...problems });
            listen("/watch", { message: show("watch"), ...problems });
            listen("/feed", { message: (added) => append("feed")(added.by), ...problems });
            listen(`/room${location.search}`, { message: (members) => show("room")(names(members)), ...problems });
            """;

    private LivePagesNode() {}

    /** Runs a node on the web port and the API port in the arguments. Its other settings come from the environment. */
    public static void main(String[] arguments) {
        var unused = Node.named("live")
                .entity(Counter.class, Counter::new)
                .joinTimeout(Duration.ofMinutes(5))
                .web(Integer.parseInt(arguments[0]), LivePagesNode::registerRoutes)
                .api(
                        Integer.parseInt(arguments[1]),
                        api -> api.expose(Counter.class, Counter.Add.class)
                                .exposeQueries(Counter.class, Counter.Get.class))
                .startOrExit();
    }

    /** Returns the file that keeps the nodes of a directory from finishing their start for as long as it exists. */
    static Path holdFileIn(Path directory) {
        return directory.resolve("hold");
    }

    private static void registerRoutes(Node node, Routes routes) {
        Path hold = holdFileIn(Path.of(System.getProperty("muster.demo.folder")));
        await().atMost(Duration.ofMinutes(5)).until(() -> Files.notExists(hold));
        routes.get("/", request -> respondWith("text/html", PAGE))
                .get("/page.js", request -> respondWith("text/javascript", SCRIPT))
                .resource("/favicon.svg", "demo/favicon.svg")
                .resource("/muster-events.js", "META-INF/resources/muster-events.js")
                .withPublicAccess()
                .events(
                        "/watch",
                        request -> ServerSentEvents.of(
                                node.entity(Counter.class, "c").watch(new Counter.Get())))
                .events("/feed", request -> ServerSentEvents.of(node.eventsOf(Counter.class, "c"), FeedPosition.START))
                .events(
                        "/room",
                        request -> ServerSentEvents.joining(
                                node.presence("room"),
                                request.query("user").orElseThrow(() -> new HttpProblem(403, "log in first")),
                                Map.of()));
    }

    private static WebResponse respondWith(String mediaType, String text) {
        return new WebResponse(200, mediaType, text.getBytes(StandardCharsets.UTF_8), Map.of());
    }
}
