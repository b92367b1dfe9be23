package dev.muster.runtime.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.net.InetAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The idempotency headers, from the caller's side. */
@Tag("real-time")
@Tag("extended")
class IdempotencyTest {
    private static final int MAX_REPLIES = 3;
    private static final String REUSED = "urn:muster:problem:key-reused";

    private static Path data;
    private static Node node;

    static final class Till extends DurableEntity<Till, Long> {
        @Wire("Add")
        record AddEuros(long euros) {}

        @Wire(value = "Add", version = 2)
        record Add(long cents) implements Request<Till, Long> {}

        record Label(Set<String> tags, String currency) implements Request<Till, Long> {
            Label {
                currency = currency.toUpperCase(Locale.ROOT);
            }
        }

        /** Decodes to another value each time, like a request with a default that depends on the time. */
        record Stamp(long cents, Optional<UUID> receipt) implements Request<Till, Long> {
            Stamp {
                receipt = receipt.or(() -> Optional.of(UUID.randomUUID()));
            }
        }

        Till() {
            super(0L);
            upcastRequest(AddEuros.class, Add.class, legacy -> new Add(legacy.euros() * 100));
            on(
                    Add.class,
                    add -> add.cents() < 0
                            ? reject("negative")
                            : save(state() + add.cents()).thenReply(sum -> sum));
            on(Label.class, label -> save(state() + 1).thenReply(sum -> sum));
            on(Stamp.class, stamp -> save(state() + stamp.cents()).thenReply(sum -> sum));
        }
    }

    static final class Errand extends Workflow<Errand, Errand.Plan> {
        record Plan(long cents) {}

        Errand() {
            step("wait", plan -> pause(Duration.ofHours(1)));
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) {
        data = folder;
        node = startNode();
    }

    private static Node startNode() {
        return Node.named("keys")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .settings(Map.of("muster.once.most", MAX_REPLIES))
                .entity(Till.class, Till::new)
                .entity(Errand.class, Errand::new)
                .api(api -> api.expose(Till.class, Till.Add.class, Till.Label.class, Till.Stamp.class)
                        .exposeWorkflow(Errand.class))
                .web(
                        0,
                        (self, routes) -> routes.post(
                                "/{id}/{cents}",
                                request ->
                                        WebResponse.text(request.once(self.entity(Till.class, request.parameter("id")))
                                                .await(new Till.Add(Long.parseLong(request.parameter("cents"))))
                                                .toString())))
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void the_same_key_with_another_body_or_request_is_refused_with_an_unknown_outcome() {
        assertThat(post("Till/a/Add@2", "k", "{\"cents\":1}")).isEqualTo("200 1");

        assertThat(post("Till/a/Add@2", "k", "{\"cents\":2}"))
                .startsWith("422 ")
                .contains(REUSED, "\"outcome\":\"unknown\"", "may have taken effect");
        assertThat(post("Till/a/Stamp", "k", "{\"cents\":1}"))
                .startsWith("422 ")
                .contains(REUSED);
        assertThat(post("Till/a/Add@2", "k", " { \"cents\" : 1 } ")).isEqualTo("200 1");
    }

    @Test
    void equal_requests_match_however_they_are_written() {
        assertThat(post("Till/b/Label", "k", "{\"tags\":[\"x\",\"y\"],\"currency\":\"eur\"}"))
                .isEqualTo("200 1");

        assertThat(post("Till/b/Label", "k", "{\"currency\":\"EUR\",\"tags\":[\"y\",\"x\"]}"))
                .isEqualTo("200 1");
    }

    @Test
    void a_retry_matches_although_its_request_has_a_random_default() {
        assertThat(post("Till/c/Stamp", "k", "{\"cents\":5}")).isEqualTo("200 5");

        assertThat(post("Till/c/Stamp", "k", "{ \"cents\": 5 }")).isEqualTo("200 5");
        assertThat(post("Till/c/Stamp", "k", "{\"cents\":6}")).startsWith("422 ");
    }

    @Test
    void a_legacy_version_matches_the_request_that_it_is_upcast_to() {
        assertThat(post("Till/d/Add", "k", "{\"euros\":1}")).isEqualTo("200 100");

        assertThat(post("Till/d/Add@2", "k", "{\"cents\":100}")).isEqualTo("200 100");
        assertThat(post("Till/d/Add@2", "k", "{\"cents\":1}")).startsWith("422 ");
    }

    @Test
    void the_key_of_a_start_is_bound_to_the_plan() {
        String first = post("Errand/e/Start", "k", "{\"cents\":1}");

        assertThat(post("Errand/e/Start", "k", "{\"cents\":1}"))
                .startsWith("20")
                .isEqualTo(first);
        assertThat(post("Errand/e/Start", "k", "{\"cents\":2}")).startsWith("422 ");
    }

    @Test
    void a_key_is_the_same_key_for_once() {
        post("Till/f/Add@2", "http", "{\"cents\":1}");
        node.entity(Till.class, "f").once("java").await(new Till.Add(10));

        assertThat(node.entity(Till.class, "f").once("http").await(new Till.Add(1)))
                .isEqualTo(1);
        assertThat(post("Till/f/Add@2", "java", "{\"cents\":10}")).isEqualTo("200 11");
    }

    @Test
    void a_route_reads_a_key_as_the_api_does() throws Exception {
        post("Till/j/Add@2", "order%2017", "{\"cents\":1}");

        HttpResponse<String> retry = postToRoute("/j/1", "\"order 17\"");
        HttpResponse<String> other = postToRoute("/j/2", "order%2017");

        assertThat(retry.body()).isEqualTo("1");
        assertThat(retry.headers().firstValueAsLong(IdempotencyHeaders.NODE_TIME))
                .isPresent();
        assertThat(other.statusCode()).isEqualTo(422);
        assertThat(other.body()).contains("may have taken effect");
        assertThat(postToRoute("/j/1", "100%").statusCode()).isEqualTo(400);
    }

    private static HttpResponse<String> postToRoute(String path, String key) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.webAddress().resolve(path))
                                .header(IdempotencyHeaders.KEY, key)
                                .POST(HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void a_retry_after_many_other_keys_gets_its_reply() {
        Instant firstTried = Instant.now().minusSeconds(10);
        Map<String, String> timed =
                Map.of(IdempotencyHeaders.KEY, "k", IdempotencyHeaders.FIRST_TRIED, firstTried.toString());
        assertThat(post("Till/g/Add@2", timed, "{\"cents\":1}")).isEqualTo("200 1");
        displaceReplies("g");

        assertThat(post("Till/g/Add@2", timed, "{\"cents\":1}")).isEqualTo("200 1");
    }

    @Test
    @Tag("slow")
    void keys_are_refused_for_the_same_reasons_after_a_restart() {
        String uuid = new UUID(System.currentTimeMillis() << 16 | 0x7000, 1L << 63).toString();
        assertThat(post("Till/h/Add@2", uuid, "{\"cents\":1}")).isEqualTo("200 1");
        displaceReplies("h");
        assertThat(post("Till/i/Add@2", "rejected", "{\"cents\":-1}")).startsWith("409 ");

        node.close();
        node = startNode();

        assertThat(post("Till/h/Add@2", uuid, "{\"cents\":1}")).isEqualTo("200 1");
        assertThat(post("Till/h/Add@2", "other-0", "{\"cents\":1}")).startsWith("422 ");
        assertThat(post("Till/i/Add@2", "rejected", "{\"cents\":-1}"))
                .startsWith("409 ")
                .contains("negative");
        assertThat(post("Till/i/Add@2", "rejected", "{\"cents\":1}")).startsWith("422 ");
    }

    private static void displaceReplies(String id) {
        for (int other = 0; other < 5 * MAX_REPLIES; other++) {
            assertThat(post("Till/" + id + "/Add@2", "other-" + other, "{\"cents\":0}"))
                    .startsWith("200 ");
        }
    }

    private static String post(String path, String key, String body) {
        return post(path, Map.of(IdempotencyHeaders.KEY, key), body);
    }

    private static String post(String path, Map<String, String> headers, String body) {
        Map<String, List<String>> all = new HashMap<>(Map.of("Content-Type", List.of("application/json")));
        headers.forEach((name, value) -> all.put(name, List.of(value)));
        Caller caller = Caller.of(InetAddress.getLoopbackAddress(), all);
        ApiResponse response = node.apiHandler()
                .orElseThrow()
                .handle(new ApiRequest("POST", "/entities/" + path, "", caller, body.getBytes(UTF_8)))
                .toCompletableFuture()
                .join();
        return response.status() + " " + new String(response.body(), UTF_8);
    }
}
