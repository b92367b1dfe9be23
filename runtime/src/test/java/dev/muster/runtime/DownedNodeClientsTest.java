package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients of a downed node must learn that they need another one, and whether they may repeat their request. */
@Tag("real-time")
@Tag("slow")
class DownedNodeClientsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final CompletableFuture<Void> running = new CompletableFuture<>();
    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Node node = Node.named("downed")
            .entity(Lamp.class, Lamp::new)
            .web(0, (started, routes) -> {
                routes.withPublicAccess()
                        .events(
                                "/watch",
                                request -> ServerSentEvents.of(lamp("a").watch(new Lamp.Read())));
                routes.postAsync(
                        "/park", request -> lamp("a").ask(new Lamp.Park()).thenApply(WebResponse::text));
                routes.post("/tell", request -> {
                    lamp("a").tell(new Lamp.Read());
                    return WebResponse.noContent();
                });
            })
            .start();

    final class Lamp extends Entity<Lamp> {
        record Read() implements Request<Lamp, String> {}

        record Block() implements Request<Lamp, Void> {}

        record Park() implements Request<Lamp, String> {}

        Lamp() {
            on(Read.class, read -> reply("on"));
            on(Block.class, block -> {
                running.complete(null);
                release.join();
                return done();
            });
            on(Park.class, park -> {
                running.complete(null);
                return replyLater(new Waiting<String>());
            });
        }
    }

    @AfterEach
    void stop() {
        release.complete(null);
        node.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_watch_ends_when_its_node_is_downed(boolean isHandlerBlocked) throws Exception {
        Stream<String> lines =
                http.send(request("GET", "/watch"), BodyHandlers.ofLines()).body();
        CompletableFuture<Long> ended = CompletableFuture.supplyAsync(lines::count, task -> new Thread(task).start());
        blockHandlerIf(isHandlerBlocked);

        down();

        await().atMost(MINUTE).until(() -> status("GET", "/live").join() == 503);
        assertThat(ended).succeedsWithin(MINUTE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_route_whose_tell_cannot_be_sent_does_not_succeed(boolean isHandlerBlocked) {
        assertThat(status("POST", "/tell").join()).isEqualTo(204);
        blockHandlerIf(isHandlerBlocked);

        down();

        await().atMost(MINUTE).until(() -> status("GET", "/live").join() == 503);
        assertThat(status("POST", "/tell").join()).isEqualTo(503);
    }

    /** Some clients and proxies repeat any request after status 503. */
    @Test
    void a_request_that_has_run_and_has_no_key_is_not_answered_as_unavailable() {
        CompletableFuture<Integer> status = status("POST", "/park");
        running.join();

        down();

        assertThat(status.join()).isEqualTo(500);
    }

    private void blockHandlerIf(boolean isWanted) {
        if (isWanted) {
            lamp("b").tell(new Lamp.Block());
            running.join();
        }
    }

    private EntityRef<Lamp> lamp(String id) {
        return node.entity(Lamp.class, id);
    }

    private HttpRequest request(String method, String path) {
        return HttpRequest.newBuilder(node.webAddress().resolve(path))
                .method(method, BodyPublishers.noBody())
                .build();
    }

    private CompletableFuture<Integer> status(String method, String path) {
        return http.sendAsync(request(method, path), BodyHandlers.discarding()).thenApply(HttpResponse::statusCode);
    }

    private void down() {
        Cluster cluster = Cluster.get(node.system());
        cluster.manager().tell(new Down(cluster.selfMember().address()));
    }
}
