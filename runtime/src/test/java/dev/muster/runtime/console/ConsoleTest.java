package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.runtime.Node;
import dev.muster.runtime.live.Recorder;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Request;
import dev.muster.sharding.ShardView;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.actor.InternalActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP routes of the console on real nodes. Rendering in a browser is tested with the demo. */
@Tag("real-time")
@Tag("extended")
class ConsoleTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String TOKEN = "0123456789abcdef";
    private static final int SHARDS = 6;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    Path data;

    /** A stateless entity that only replies. */
    public static final class Door extends Entity<Door> {
        public record Knock() implements Request<Door, Integer> {}

        Door() {
            on(Knock.class, knock -> reply(0));
        }
    }

    @BeforeEach
    void writeToken() throws IOException {
        Files.writeString(data.resolve("token"), TOKEN);
    }

    @AfterEach
    void stop() {
        nodes.forEach(Node::close);
    }

    @Test
    void the_page_is_below_120_kB_and_loads_only_its_own_files_by_relative_urls() throws Exception {
        URI root = start().webAddress();

        for (URI page : List.of(root.resolve("/console"), root.resolve("/console/"))) {
            String whole = get(page, "").body();
            List<String> links = Pattern.compile("(?:src|href)=\"([^\"]*)\"")
                    .matcher(whole)
                    .results()
                    .map(link -> link.group(1))
                    .toList();
            assertThat(links).hasSize(21).noneMatch(link -> link.startsWith("/") || link.contains(":"));
            for (String link : links) {
                HttpResponse<String> file = get(page.resolve(link), "");
                assertThat(file.statusCode()).as(link).isEqualTo(200);
                whole += file.body();
            }

            assertThat(whole.getBytes(StandardCharsets.UTF_8)).hasSizeLessThan(120_000);
            assertThat(whole.replace("http://www.w3.org/2000/svg", ""))
                    .doesNotContain("://", "@import", "url(", "innerHTML", "outerHTML", "insertAdjacentHTML");
        }
    }

    @Test
    void the_picture_has_the_probes_the_lease_and_the_owner_of_every_shard() throws Exception {
        Node first = start();
        Node second = start(address(first));
        knockInEachShard(first);

        await().atMost(PATIENCE).untilAsserted(() -> {
            JsonNode picture = json(first, "/console/picture?type=Door");
            assertThat(picture.at("/membership/probes").findValuesAsText("kind"))
                    .contains("ping", "ack");
            assertThat(picture.at("/membership/probes").findValuesAsText("peer"))
                    .containsOnly(address(second));
            assertThat(picture.at("/membership/leaseMillis").asLong()).isBetween(1L, 3000L);
            assertThat(picture.at("/membership/threshold").asDouble()).isPositive();
            for (ShardView shard : first.shards(Door.class)) {
                int owner = picture.at("/ring/ownerOfShard/" + shard.number()).asInt();
                assertThat(picture.at("/ring/owners/" + owner).asText())
                        .isEqualTo(address(shard.epoch() != 0 ? first : second));
                assertThat(picture.at("/ring/entities/" + shard.number()).asInt())
                        .isEqualTo(shard.entities());
            }
        });
    }

    @Test
    void internal_entity_types_and_unused_features_are_left_out() throws Exception {
        Node node = start();

        JsonNode state = state(node);

        assertThat(json(node, "/console/shards").findValuesAsText("name")).containsExactly("Door");
        assertThat(state.at("/cluster/types")).hasToString("[\"Door\"]");
        assertThat(state.at("/entities/rates").findValuesAsText("type")).containsExactly("Door");
        assertThat(state.at("/cluster/features").toString()).isEqualTo("[]");
        assertThat(json(node, "/console/picture?type=muster-topic").get("ring").isNull())
                .isTrue();
    }

    @Test
    void the_console_the_status_and_the_metrics_show_the_memory_budget() throws Exception {
        Node node = start();
        MemoryBudget budget = MemoryBudget.of(node.system());
        budget.charge(MemoryUse.REPLAY, 700);
        budget.recordRefusal(MemoryUse.LIVE_UPDATES);
        ShardingStats.of(node.system()).droppedAsks.add(3);

        ObjectMapper json = new ObjectMapper();
        JsonNode state = json.readTree(
                get(node.webAddress().resolve("/console/state"), "").body());
        JsonNode status = json.readTree(
                get(node.webAddress().resolve("/muster/status"), "").body());
        String metrics = get(node.webAddress().resolve("/metrics"), "").body();

        assertThat(List.of(state.at("/cluster/overload"), status.at("/rows/0/overload")))
                .allSatisfy(overload -> {
                    assertThat(overload.at("/budgetBytes").asLong()).isEqualTo(budget.limitBytes());
                    assertThat(overload.at("/usedBytes/replay").asLong()).isEqualTo(700);
                    assertThat(overload.at("/refusals/live-updates").asLong()).isEqualTo(1);
                    assertThat(overload.at("/droppedAsks").asLong()).isEqualTo(3);
                });
        assertThat(metrics)
                .contains(
                        "muster_memory_used_bytes{use=\"replay\"} 700",
                        "muster_memory_refusals_total{use=\"live-updates\"} 1",
                        "muster_overload_dropped_asks_total 3");
    }

    @Test
    @Timeout(300)
    void user_data_is_sent_only_while_the_client_has_the_current_token() throws Exception {
        Node node = start();
        var unused = node.presence("secret-topic").join("secret-key", Map.of("secret-name", "secret-value"));
        node.timeline().record("member", "secret-event");
        for (int i = 0; i < 1000; i++) {
            node.entity(Door.class, "secret-id").await(new Door.Knock());
        }
        URI console = node.webAddress().resolve("/console/");

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                get(console.resolve("full/state"), TOKEN).body())
                        .contains("secret-id", "secret-topic", "secret-key", "secret-event")
                        .doesNotContain("secret-value"));

        try (Stream<String> open = events(console.resolve("events"), "")) {
            for (String counts : List.of(
                    get(console.resolve("state"), "").body(), open.findFirst().orElseThrow())) {
                assertThat(counts)
                        .contains(
                                "\"sessions\":1",
                                "\"withheld\":1",
                                "\"id\":null",
                                node.self().node().address() + " up")
                        .doesNotContain("secret");
            }
        }
        for (String path : List.of("full/state", "full/events", "full/state?token=" + TOKEN)) {
            assertThat(get(console.resolve(path), "").statusCode()).isEqualTo(401);
        }
        try (Stream<String> full = events(console.resolve("full/events"), TOKEN)) {
            Iterator<String> events = full.iterator();
            assertThat(events.next()).contains("secret-topic");
            Files.writeString(data.resolve("token"), "another-" + TOKEN);
            events.forEachRemaining(untilTheStreamEnds -> {});
        }
    }

    @Test
    @Tag("slow")
    void shows_the_members_that_a_hand_off_awaits_and_the_owners_of_moved_shards() throws Exception {
        Node first = start();
        knockInEachShard(first);
        Node second = start(address(first));
        awaitOwners(second, List.of(first, second));
        knockInEachShard(second);
        InternalActorRef slow = (InternalActorRef) second.system()
                .classicSystem()
                .actorSelection("/system/muster-sharding")
                .resolveOne(PATIENCE)
                .toCompletableFuture()
                .join();
        slow.suspend();

        Node third = start(address(first));

        try {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(state(first)
                                    .at("/entities/handOffs/0/awaited/0")
                                    .asText())
                            .isEqualTo(address(second)));
        } finally {
            slow.resume(null);
        }
        awaitOwners(third, List.of(first, second, third));
        await().atMost(PATIENCE)
                .until(() -> state(first).at("/entities/handOffs").isEmpty());
    }

    @Test
    void the_metrics_and_the_console_count_subscribers_until_they_cancel() throws Exception {
        Node node = start();
        List<Recorder<?>> subscribers = List.of(
                Recorder.of(node.entity(Door.class, "secret-id").watch(new Door.Knock())),
                Recorder.of(node.entity(Door.class, "secret-id").watch(new Door.Knock())),
                Recorder.of(node.topic("secret-topic", String.class).after(new FeedPosition(7, 7))));
        await().atMost(PATIENCE)
                .until(() -> subscribers.stream().noneMatch(subscriber -> subscriber.elements.isEmpty()));
        URI root = node.webAddress();

        assertThat(get(root.resolve("/metrics"), "").body().lines())
                .contains(
                        "muster_subscribers{kind=\"watch\"} 2",
                        "muster_subscribers{kind=\"topic\"} 1",
                        "muster_subscription_sources{kind=\"watch\"} 1",
                        "muster_subscription_gaps_total{reason=\"owner_changed\"} 1");
        assertThat(get(root.resolve("/console/subscriptions"), "").body())
                .contains("\"watch\":2", "\"owner_changed\":1")
                .doesNotContain("secret");
        assertThat(get(root.resolve("/console/full/subscriptions"), TOKEN).body())
                .contains("secret-id", "secret-topic");
        assertThat(get(root.resolve("/console/full/subscriptions"), "").statusCode())
                .isEqualTo(401);

        subscribers.forEach(subscriber -> subscriber.subscription.cancel());

        assertThat(get(root.resolve("/metrics"), "").body().lines())
                .contains("muster_subscribers{kind=\"watch\"} 0", "muster_subscription_sources{kind=\"watch\"} 0");
    }

    @Test
    void the_metrics_count_the_open_streams_of_watches_and_of_the_console() throws Exception {
        URI root = start().webAddress();

        try (Stream<String> watch = events(root.resolve("/door"), "");
                Stream<String> console = events(root.resolve("/console/events"), "")) {
            assertThat(watch.iterator().next()).endsWith("0");
            assertThat(console.iterator().next()).contains("cluster");

            assertThat(get(root.resolve("/metrics"), "").body().lines()).contains("muster_event_stream_clients 2");
        }
    }

    private static void knockInEachShard(Node node) {
        for (int door = 0; door < 10 * SHARDS; door++) {
            node.entity(Door.class, "door-" + door).await(new Door.Knock());
        }
    }

    private void awaitOwners(Node node, List<Node> owners) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            JsonNode shown = json(node, "/console/shards").at("/types/0/owners");
            assertThat(shown.findValuesAsText("address"))
                    .containsExactlyInAnyOrderElementsOf(
                            owners.stream().map(ConsoleTest::address).toList());
            assertThat(shown.findValuesAsText("shards")).containsOnly("" + SHARDS / owners.size());
        });
    }

    private static String address(Node node) {
        return node.self().node().address();
    }

    private Node start(String... seeds) {
        Node node = Node.named("shop")
                .data(data)
                .seeds(seeds)
                .shards(SHARDS)
                .topics()
                .settings(Map.of("muster.web-token-file", data.resolve("token").toString()))
                .entity(Door.class, Door::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                .web(
                        0,
                        (self, routes) -> routes.withPublicAccess()
                                .events(
                                        "/door",
                                        request -> ServerSentEvents.of(
                                                self.entity(Door.class, "front").watch(new Door.Knock()))))
                .start();
        nodes.add(0, node);
        return node;
    }

    private JsonNode state(Node node) throws Exception {
        return json(node, "/console/state");
    }

    private JsonNode json(Node node, String path) throws Exception {
        return new ObjectMapper()
                .readTree(get(node.webAddress().resolve(path), "").body());
    }

    private HttpResponse<String> get(URI address, String token) throws Exception {
        return client.send(request(address, token), HttpResponse.BodyHandlers.ofString());
    }

    private Stream<String> events(URI address, String token) throws Exception {
        return client.send(request(address, token), HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith("data:"));
    }

    private static HttpRequest request(URI address, String token) {
        HttpRequest.Builder request = HttpRequest.newBuilder(address).timeout(PATIENCE);
        return (token.isEmpty() ? request : request.header("Authorization", "Bearer " + token)).build();
    }
}
