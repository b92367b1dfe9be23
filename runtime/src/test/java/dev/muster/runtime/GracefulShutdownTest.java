package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A node that is shutting down keeps serving its local callers until their requests have completed. */
@Tag("real-time")
@Tag("extended")
class GracefulShutdownTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final HttpClient client = HttpClient.newHttpClient();

    @TempDir
    private Path data;

    enum End {
        CLOSE,
        SIGNAL
    }

    static final class Door extends Entity<Door> {
        record Knock() implements Request<Door, String> {}

        Door() {
            on(Knock.class, knock -> reply("come in"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void hooks_run_while_the_node_still_serves_but_reports_not_ready(End end) {
        List<Object> seen = new CopyOnWriteArrayList<>();
        try (Node node = doors().start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            node.closeFirst(() -> seen.add(knock(node, "front").join()));
            node.closeFirst(() -> seen.add(node.readiness().faults().get(0).check()));

            end(node, end).join();

            assertThat(seen).containsExactly("staying", "come in");
        }
    }

    @ParameterizedTest
    @EnumSource
    void an_http_request_in_progress_completes_and_a_new_one_is_rejected(End end) {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        Node.Builder pages = doors().web(
                        0,
                        (node, routes) -> routes.get("/new", request -> WebResponse.noContent())
                                .get("/slow", request -> {
                                    knock(node, "front").join();
                                    begun.complete(null);
                                    goOn.get();
                                    return WebResponse.text(knock(node, "front").join());
                                }));
        try (Node node = pages.start()) {
            CompletableFuture<HttpResponse<String>> slow = get(node, "/slow");
            assertThat(begun).succeedsWithin(PATIENCE);

            CompletableFuture<?> ended = end(node, end);
            await().atMost(PATIENCE).until(() -> get(node, "/new").join().statusCode() == 503);
            goOn.complete(null);

            assertThat(slow.join().body()).isEqualTo("come in");
            ended.join();
        }
    }

    @Test
    void asks_sent_before_close_get_their_replies() {
        List<CompletableFuture<String>> answers;
        try (Node node = doors().shards(16).start()) {
            knock(node, "front").join();
            answers = IntStream.range(0, 50)
                    .mapToObj(door -> knock(node, "door" + door))
                    .toList();
        }

        assertThat(answers).allSatisfy(answer -> assertThat(answer).isCompletedWithValue("come in"));
    }

    private Node.Builder doors() {
        return Node.named("doors")
                .data(data)
                .entity(Door.class, Door::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
    }

    private static CompletableFuture<String> knock(Node node, String door) {
        return node.entity(Door.class, door).ask(new Door.Knock()).toCompletableFuture();
    }

    private CompletableFuture<HttpResponse<String>> get(Node node, String path) {
        return client.sendAsync(
                HttpRequest.newBuilder(node.webAddress().resolve(path)).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static CompletableFuture<?> end(Node node, End end) {
        return switch (end) {
            case CLOSE -> CompletableFuture.runAsync(node::close, task -> new Thread(task).start());
            case SIGNAL ->
                CoordinatedShutdown.get(node.system())
                        .runAll(CoordinatedShutdown.jvmExitReason())
                        .toCompletableFuture();
        };
    }
}
