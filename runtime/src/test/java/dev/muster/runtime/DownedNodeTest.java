package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class DownedNodeTest {
    @AutoClose
    private final CapturedLog log = CapturedLog.warningsOf(NodeShutdown.class);

    @Test
    void a_downed_node_warns_once_that_its_process_needs_a_restart() {
        try (Node node = Node.named("downed").start()) {
            down(node);
        }
        assertThat(log.events()).singleElement().satisfies(line -> {
            assertThat(line.getLevel()).isEqualTo(Level.WARN);
            assertThat(line.getFormattedMessage()).contains("was downed", "serves nothing", "Restart its process");
        });
    }

    @Test
    void a_downed_node_keeps_its_console_and_reports_the_routes_that_fail_as_unavailable() throws Exception {
        Node.Builder builder = Node.named("downed")
                .entity(Lamp.class, Lamp::new)
                .web(0, (node, routes) -> {
                    routes.get(
                            "/lamp",
                            request -> WebResponse.text(
                                    node.entity(Lamp.class, "a").await(new Lamp.Read())));
                    routes.post("/clicks", request -> {
                        node.counters().get("clicks").increment();
                        return WebResponse.noContent();
                    });
                    routes.get(
                            "/clicks",
                            request -> WebResponse.text(
                                    "" + node.counters().get("clicks").value()));
                    routes.post("/lamp", request -> {
                        node.entity(Lamp.class, "a").tell(new Lamp.Read());
                        return WebResponse.noContent();
                    });
                    routes.get("/bug", request -> {
                        throw new IllegalStateException("a bug");
                    });
                });
        try (Node node = builder.start()) {
            assertThat(send(node, "GET", "/bug").statusCode()).isEqualTo(500);

            down(node);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> send(node, "GET", "/live").statusCode() == 503);

            assertThat(send(node, "GET", "/lamp").statusCode()).isEqualTo(503);
            assertThat(send(node, "POST", "/lamp").statusCode()).isEqualTo(503);
            HttpResponse<Void> click = send(node, "POST", "/clicks");
            assertThat(click.statusCode()).isEqualTo(503);
            assertThat(click.headers().firstValue("Muster-Key-Ignored"))
                    .as("the header that keeps a page from repeating the call")
                    .isPresent();
            for (String path : List.of("/clicks", "/console/picture?type=Lamp", "/console/state")) {
                assertThat(send(node, "GET", path).statusCode()).as(path).isEqualTo(200);
            }
        }
    }

    private static HttpResponse<Void> send(Node node, String method, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(node.webAddress().resolve(path))
                .method(method, BodyPublishers.noBody())
                .header("Idempotency-Key", "key")
                .build();
        return HttpClient.newHttpClient().send(request, BodyHandlers.discarding());
    }

    private static void down(Node node) {
        Cluster cluster = Cluster.get(node.system());
        cluster.manager().tell(new Down(cluster.selfMember().address()));
        assertThat(node.system().getWhenTerminated()).succeedsWithin(Duration.ofMinutes(2));
    }

    static final class Lamp extends Entity<Lamp> {
        record Read() implements Request<Lamp, String> {}

        Lamp() {
            on(Read.class, read -> reply("on"));
        }
    }
}
