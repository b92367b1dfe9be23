package ${package};

import dev.muster.runtime.Node;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;

/** Starts one node, configured by {@code MUSTER_*} environment variables or {@code application.conf}. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        int webPort = Integer.parseInt(System.getenv().getOrDefault("MUSTER_WEB_PORT", "8080"));
        Node.named("${artifactId}")
                .entity(Counter.class, Counter::new)
                .web(webPort, (node, routes) -> routes
                        .get("/counters/{id}", request -> answer(node, request, new Counter.Get()))
                        .post("/counters/{id}", request -> answer(node, request, new Counter.Add(1))))
                .startOrExit();
    }

    private static WebResponse answer(Node node, WebRequest request, Counter.Command<Long> command) {
        long total = node.entity(Counter.class, request.parameter("id")).await(command);
        return WebResponse.text(total + "\n");
    }
}
