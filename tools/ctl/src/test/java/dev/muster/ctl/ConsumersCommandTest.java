package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Shop.Cart;
import dev.muster.runtime.Node;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ctl consumers} against a node in this process. The consumer "mails" fails on the item "poison". */
@Tag("slow")
@Tag("real-time")
class ConsumersCommandTest {
    private static final Set<String> MAILED = ConcurrentHashMap.newKeySet();

    private static Path data;
    private static Node node;

    @BeforeAll
    static void start(@TempDir Path folder) {
        Shop.writeToken();
        data = folder;
        node = shop().start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static Node.Builder shop() {
        return Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE))
                .consumer("audit", Cart.class, event -> CompletableFuture.completedFuture(null))
                .consumer("mails", Cart.class, event -> {
                    if (event.event().item().equals("poison")) {
                        throw new IllegalStateException("no such\nitem");
                    }
                    return CompletableFuture.completedFuture(
                            MAILED.add(event.event().item()));
                });
    }

    @Test
    void a_poison_event_is_found_and_skipped_through_another_node_that_then_leaves() {
        try (Node second = shop().seeds(node.self().node().address()).start()) {
            List.of("bread", "poison", "salt")
                    .forEach(item -> node.entity(Cart.class, "ann's").await(new Cart.Add(item)));
            await().atMost(Shop.PATIENCE)
                    .until(() ->
                            CtlRun.at(second.webAddress(), "consumers").out().contains("ann's"));

            CtlRun list = run("consumers");
            assertThat(list.code()).isEqualTo(1);
            assertThat(list.out())
                    .containsPattern("mails +\\d+ +Cart +ann's +2 +Added +20\\S+ +\\d+ .*no such\\\\nitem");
            CtlRun unnamed = run("consumers", "skip", "mails");
            assertThat(unnamed.code()).isEqualTo(2);
            assertThat(unnamed.err()).contains("muster ctl consumers skip mails 'ann'\\''s' 2");
            CtlRun wrong = run("consumers", "skip", "mails", "ann's", "3");
            assertThat(wrong.code()).isEqualTo(1);
            assertThat(wrong.err()).contains("skipped nothing", "[Cart|ann's#3] is not failing");

            await().atMost(Shop.PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    CtlRun.at(second.webAddress(), "consumers", "skip", "mails", "ann's", "2"))
                            .isEqualTo(new CtlRun(0, "the consumer [mails] skipped event 2 of Cart [ann's]\n", "")));
        }

        await().atMost(Shop.PATIENCE).untilAsserted(() -> {
            assertThat(MAILED).contains("bread", "salt");
            CtlRun shown = run("consumers", "mails");
            assertThat(shown.code()).isZero();
            assertThat(shown.out()).containsPattern("SKIPPED-AT.*\n20\\S+ +Cart +ann's +2 +Added");
        });
        CtlRun repeated = run("consumers", "skip", "mails", "ann's", "2", "--json");
        assertThat(repeated.json().path("alreadySkipped").asBoolean()).isTrue();
        assertThat(repeated.code()).isZero();
    }

    @Test
    void a_consumer_stays_paused_after_a_pause_or_a_reset_until_it_is_resumed() {
        for (String action : List.of("pause", "reset")) {
            assertThat(run("consumers", action, "audit").code()).isZero();
            assertThat(audit().path("paused").asBoolean()).isTrue();

            assertThat(run("consumers", "resume", "audit").code()).isZero();
            assertThat(audit().path("paused").asBoolean()).isFalse();
        }
    }

    @Test
    void an_unknown_consumer_is_a_usage_error_that_lists_the_known_ones() {
        CtlRun run = run("consumers", "pause", "male");

        assertThat(run.err()).contains("no consumer [male]; it has [audit, mails]");
        assertThat(run.code()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"consumers", "consumers/pause", "consumers/resume", "consumers/reset", "consumers/skip"})
    void every_route_needs_the_token(String route) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.webAddress() + "/muster/" + route + "?name=audit"))
                .method(route.contains("/") ? "POST" : "GET", HttpRequest.BodyPublishers.noBody())
                .build();

        assertThat(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(401);
    }

    private static JsonNode audit() {
        return run("consumers", "audit", "--json").json().path("rows").path(0);
    }

    private static CtlRun run(String... arguments) {
        return CtlRun.at(node.webAddress(), arguments);
    }
}
