package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.live.Tally;
import dev.muster.sharding.FeedPosition;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
@Tag("real-time")
class StreamAccessTest {
    private static final Duration OFTEN = Duration.ofMillis(20);
    private static final String BROWSER = "User-Agent: Mozilla/5.0";
    private static final String SCRIPT = "Accept: text/event-stream; muster-source=1; muster-fallback=offer";
    private static final AtomicReference<EventsHandler> ROUTE = new AtomicReference<>();
    private static final AtomicInteger RUNS = new AtomicInteger();

    private static final AtomicInteger CHECKS = new AtomicInteger();
    private static final Set<String> TOKENS = ConcurrentHashMap.newKeySet();
    private static final View<Row> ROWS = View.ofEvents(
                    "rows", Tally.class, Row.class, (id, total) -> Optional.of(new Row(id)))
            .index(Row::owner);
    private static Node node;

    record Row(String owner) {}

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("access")
                .data(data)
                .topics()
                .view(ROWS)
                .entity(Tally.class, Tally::new)
                .web(0, (started, routes) -> {
                    routes.withPublicAccess().events("/stream", StreamAccessTest::open);
                    Routes guarded = routes.withAccessCheck(StreamAccessTest::hasValidToken);
                    guarded.events("/guarded", StreamAccessTest::open);
                    guarded.events("/snapshots", () -> "state");
                    guarded.get("/page", request -> WebResponse.text("secret"));
                    guarded.withPublicAccess().events("/still-guarded", StreamAccessTest::open);
                })
                .start();
        for (int count = 0; count < 2; count++) {
            node.entity(Tally.class, "ann").await(new Tally.Add(1));
            node.entity(Tally.class, "bob").await(new Tally.Add(10));
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static ServerSentEvents open(WebRequest request) throws Exception {
        RUNS.incrementAndGet();
        return ROUTE.get().open(request).withAccessCheckEvery(OFTEN);
    }

    private static boolean hasValidToken(WebRequest request) {
        CHECKS.incrementAndGet();
        return request.query("token").filter(TOKENS::contains).isPresent();
    }

    private static int statusOf(String path) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.webAddress().resolve(path)).build(),
                        HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static ServerSentEvents source(String kind, String user) {
        return switch (kind) {
            case "watch" -> ServerSentEvents.of(node.entity(Tally.class, user).watch(new Tally.Get()));
            case "feed" -> ServerSentEvents.of(node.eventsOf(Tally.class, user), FeedPosition.START);
            case "topic" -> ServerSentEvents.of(node.topic(user, String.class));
            case "bounded" -> ServerSentEvents.valueOf(node.boundedCounters().get(user));
            case "view" ->
                ServerSentEvents.of(node.view(ROWS).where(Row::owner).is(user).watch(10));
            case "own" -> ServerSentEvents.of(new SubmissionPublisher<String>());
            case "value" -> ServerSentEvents.valueOf(node.counters().get(user));
            default -> ServerSentEvents.joining(node.presence(user), "guest" + RUNS.get());
        };
    }

    private static void serve(String kind, String user) {
        ROUTE.set(request -> source(kind, user));
    }

    private static StreamSocket connect(String query, String... headers) throws IOException {
        return new StreamSocket(node.webAddress().getPort(), "/stream" + query, headers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"watch", "feed", "topic", "value", "bounded", "view", "room", "own"})
    void a_route_runs_once_and_its_stream_lasts_until_its_token_is_revoked(String kind) throws IOException {
        serve(kind, "ann");
        TOKENS.add(kind);
        int runs = RUNS.get();
        try (StreamSocket client = new StreamSocket(node.webAddress().getPort(), "/guarded?token=" + kind)) {
            client.next(kind.equals("own") ? "retry: " : "data: ");
            int checks = CHECKS.get();
            await().until(() -> CHECKS.get() > checks + 5);

            TOKENS.remove(kind);

            assertThat(client.next("event: ")).isEqualTo("renew");
            assertThat(client.remainingLines()).containsExactly("data: {}", "");
        }
        assertThat(RUNS).hasValue(runs + 1);
    }

    @Test
    void a_stream_of_snapshots_ends_when_its_token_is_revoked() throws IOException {
        TOKENS.add("snapshots");
        try (StreamSocket client = new StreamSocket(node.webAddress().getPort(), "/snapshots?token=snapshots")) {
            assertThat(client.next("data: ")).isEqualTo("state");

            TOKENS.remove("snapshots");

            assertThat(client.remainingLines()).noneMatch(line -> line.startsWith("data: "));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/guarded", "/snapshots", "/page", "/still-guarded"})
    void a_refused_request_does_not_reach_its_handler(String path) throws Exception {
        int runs = RUNS.get();

        assertThat(statusOf(path + "?token=unknown")).isEqualTo(403);
        assertThat(RUNS).hasValue(runs);
    }

    @Test
    void the_check_of_the_events_runs_before_the_first_event() throws Exception {
        ROUTE.set(request -> source("watch", "ann").withAccessCheck(() -> false).withPublicAccess());

        assertThat(statusOf("/stream")).isEqualTo(403);
    }

    @Test
    void a_node_refuses_all_undeclared_streams_and_hidden_routes_together(@TempDir Path data) {
        Node.Builder builder = Node.named("undeclared").data(data).web(0, routes -> {
            routes.events("/prices", request -> source("own", "ann"));
            routes.events("/state", () -> "state");
            addHiddenRoute(routes);
        });

        assertThatThrownBy(builder::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll(
                        "[/prices]", "[/state]", "withAccessCheck(", "withPublicAccess()", "[GET /files/secret]");
    }

    @Test
    void a_hidden_route_can_be_accepted(@TempDir Path data) {
        Node.Builder builder = Node.named("accepted")
                .data(data)
                .settings(Map.of("muster.accepted-risks", List.of("hidden-routes")))
                .web(0, StreamAccessTest::addHiddenRoute);

        assertThatCode(() -> builder.start().close()).doesNotThrowAnyException();
    }

    private static void addHiddenRoute(Routes routes) {
        routes.get("/files/{name}", request -> WebResponse.noContent());
        routes.withToken().get("/files/secret", request -> WebResponse.noContent());
    }

    @Test
    void a_refusal_ends_the_stream_and_a_client_that_returns_keeps_its_presence() throws IOException {
        Presence room = node.presence("lobby");
        AtomicReference<String> valid = new AtomicReference<>("old");
        ROUTE.set(request -> ServerSentEvents.joining(room, "ann")
                .withAccessCheck(() -> request.header("Cookie").orElseThrow().equals(valid.get())));
        try (StreamSocket first = connect("", "Cookie: old")) {
            first.next("data: ");
            List<Presence.Entry> before = room.list();

            valid.set("new");

            assertThat(first.next("event: ")).isEqualTo("renew");
            assertThat(first.remainingLines()).containsExactly("data: {}", "");
            try (StreamSocket second = connect("", "Cookie: new")) {
                second.next("data: ");
                assertThat(room.list()).containsAll(before);
            }
        }
    }

    @Test
    void a_check_that_never_answers_ends_the_stream() {
        CompletableFuture<Boolean> renewed = new CompletableFuture<>();

        new AccessCheck.Schedule(CompletableFuture::new, Runnable::run, OFTEN, OFTEN, () -> renewed.complete(true))
                .scheduleNext();

        await().until(renewed::isDone);
    }

    private static String firstMarkOfAnn(String header) throws IOException {
        serve("feed", "ann");
        try (StreamSocket client = connect("", header)) {
            assertThat(client.next("id: ")).isEqualTo("1");
            return client.next("id: ");
        }
    }

    @Test
    void a_position_of_another_feed_gives_a_gap_and_skips_nothing() throws IOException {
        String mark = firstMarkOfAnn(BROWSER);
        String query = "?lastEventId=" + firstMarkOfAnn(SCRIPT).replace("@", "&lastEventSource=");

        serve("feed", "bob");

        try (StreamSocket plain = connect("", BROWSER, "Last-Event-ID: " + mark);
                StreamSocket script = connect(query, SCRIPT, "Last-Event-ID: 1")) {
            for (StreamSocket client : List.of(plain, script)) {
                assertThat(client.next("data: ")).contains("UNKNOWN_POSITION");
                assertThat(client.next("data: ")).isEqualTo("{\"total\":10}");
            }
        }
    }

    @Test
    void a_position_resumes_its_feed_with_or_without_the_source() throws IOException {
        for (String id : List.of(firstMarkOfAnn(BROWSER), "1")) {
            try (StreamSocket client = connect("", BROWSER, "Last-Event-ID: " + id)) {
                assertThat(client.next("data: ")).isEqualTo("{\"total\":2}");
            }
        }
    }

    @Test
    void a_route_sees_the_position_without_its_source() throws IOException {
        String mark = firstMarkOfAnn(BROWSER);
        WebRequest request = new WebRequest("GET", "/", Map.of(), Map.of(), "", Map.of("last-event-id", mark));

        assertThat(request.header("Last-Event-ID")).hasValue("1");
        assertThat(FeedPosition.parse(mark)).hasToString("1");
    }

    @Test
    void a_program_gets_only_plain_positions() throws IOException {
        serve("feed", "ann");

        try (StreamSocket client = connect("", "Accept: text/event-stream")) {
            assertThat(List.of(client.next("id: "), client.next("id: "))).containsExactly("1", "2");
        }
    }
}
