package ${package};

import dev.muster.runtime.Node;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import java.util.concurrent.CompletionStage;

/** Starts one node, configured by {@code MUSTER_*} environment variables or {@code application.conf}. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        int webPort = Integer.parseInt(System.getenv().getOrDefault("MUSTER_WEB_PORT", "8080"));
        Node.named("${artifactId}")
                .entity(Counter.class, Counter::new)
                .web(webPort, (node, routes) -> routes
                        .getAsync("/counters/{id}", request -> answer(node, request, new Counter.Get()))
                        .postAsync("/counters/{id}", request -> answer(node, request, new Counter.Add(1))))
                .startOrExit();
    }

    private static CompletionStage<WebResponse> answer(Node node, WebRequest request, Counter.Command<Long> command) {
        return node.entity(Counter.class, request.parameter("id"))
                .ask(command)
                .thenApply(total -> WebResponse.text(total + "\n"));
    }
}
