package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.ServerSettings;
import dev.muster.runtime.http.SocketPolicy;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers the WebSocket of a page on both ports, and what else a page expects of its routes. */
@Tag("extended")
class WebSocketTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static Node node;
    private static Routes table;
    private static URI web;
    private static URI api;

    static final class Tally extends DurableEntity<Tally, Integer> {
        record Add() implements Request<Tally, Integer> {}

        record Get() implements Request<Tally, Integer> {}

        Tally() {
            super(0);
            on(Add.class, add -> save(state() + 1).thenReply(total -> total));
            on(Get.class, get -> reply(state()));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("sockets")
                .data(data)
                .settings(Map.of("muster.web-sockets", "on"))
                .entity(Tally.class, Tally::new)
                .web(0, (self, routes) -> table = addRoutes(self, routes))
                .api(
                        0,
                        exposed -> exposed.expose(Tally.class, Tally.Add.class)
                                .exposeQueries(Tally.class, Tally.Get.class)
                                .requireIdempotencyKeys()
                                .checkWatches(call -> true)
                                .authenticate(caller -> caller.header("Cookie")))
                .start();
        web = node.webAddress().resolve("/muster/socket");
        api = node.apiAddress().resolve("/entities/socket");
    }

    private static Routes addRoutes(Node self, Routes routes) {
        routes.withContentSecurityPolicy("default-src *").get("/loose", request -> WebResponse.text(""));
        return routes.get(
                        "/cookie",
                        request -> WebResponse.text(request.header("Cookie").orElse("none"))
                                .with("Set-Cookie", "secret=1"))
                .get("/large", request -> WebResponse.text("x".repeat(1 << 20)))
                .get("/moved", request -> WebResponse.of(302, "text/plain", "").with("Location", "/José"))
                .post(
                        "/add/{id}",
                        request -> WebResponse.text(
                                request.once(self.entity(Tally.class, request.parameter("id")))
                                                .await(new Tally.Add()) + ""))
                .withPublicAccess()
                .events("/room/{id}", request -> ServerSentEvents.joining(self.presence(request.parameter("id")), "a"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static HttpResponse<String> send(String method, String path, String... headers) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(web.resolve(path))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .headers(headers)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void a_request_has_the_headers_of_the_handshake_and_takes_effect_once() throws IOException {
        try (RawSocket socket = new RawSocket(web, "Cookie: user=ann")) {
            assertThat(socket.call("1 GET /cookie\n\n")).isEqualTo("200 user=ann");
            assertThat(socket.call("2 POST /add/a\nIdempotency-Key: k\n\n")).isEqualTo("200 1");
            assertThat(socket.call("3 POST /add/a\nIdempotency-Key: k\n\n")).isEqualTo("200 1");
            assertThat(socket.call("4 POST /add/a\n\n")).startsWith("400").contains("Idempotency-Key");
            assertThat(socket.call("5 GET /large\n\n")).hasSize(4 + (1 << 20));
            socket.send("6 GET /cookie\n\n");
            assertThat(socket.receive()).startsWith("6 H\n200").doesNotContain("secret");
        }
    }

    @Test
    void the_api_runs_its_hooks_and_requires_keys() throws Exception {
        try (RawSocket anonymous = new RawSocket(api);
                RawSocket known = new RawSocket(api, "Cookie: ann")) {
            String add = "1 POST /entities/Tally/b/Add\nIdempotency-Key: k\n\n";
            assertThat(anonymous.call(add)).startsWith("401");
            assertThat(known.call(add)).isEqualTo("200 1");
            assertThat(known.call("2 POST /entities/Tally/b/Add\n\n")).contains("requires an Idempotency-Key");
            assertThat(known.call("3 POST /entities/Tally/b/Get\n\n")).isEqualTo("200 1");
            assertThat(known.call("4 GET /openapi.json\n\n")).containsOnlyOnce("parameters/Required-Idempotency-Key");
        }
    }

    @Test
    void by_default_a_proxy_gets_no_socket_and_a_request_needs_a_ticket(@TempDir Path data) throws IOException {
        try (Node plain = Node.named("plain")
                .data(data)
                .entity(Tally.class, Tally::new)
                .web(0, WebSocketTest::addRoutes)
                .api(0, exposed -> exposed.expose(Tally.class, Tally.Add.class).allowAnyCaller())
                .start()) {
            for (URI address : List.of(
                    plain.webAddress().resolve(web.getPath()),
                    plain.apiAddress().resolve(api.getPath()))) {
                try (RawSocket forwarded = new RawSocket(address, "X-Forwarded-For: 192.0.2.1");
                        RawSocket unmarked = new RawSocket(address)) {
                    assertThat(forwarded.status).isEqualTo(403);
                    assertThat(unmarked.call("1 GET /cookie\n\n")).isEqualTo("421 ");
                }
            }
        }
    }

    @Test
    void a_retry_whose_key_has_been_discarded_does_not_run_again() throws IOException {
        try (RawSocket pages = new RawSocket(web);
                RawSocket calls = new RawSocket(api, "Cookie: ann")) {
            long startMillis = System.currentTimeMillis() - 210;
            for (int id = 1; id <= 210; id++) {
                pages.call(id + " POST /add/busy\nIdempotency-Key: muster-once:" + (startMillis + id) + ":x\n\n");
                calls.sendFrame(0x8A, ""); // A pong keeps the socket open.
            }
            String retry = "\nIdempotency-Key: muster-once:" + (startMillis + 1) + ":x\nIdempotency-Age-Ms: 600000\n\n";

            assertThat(pages.call("211 POST /add/busy" + retry)).doesNotStartWith("200");
            assertThat(calls.call("1 POST /entities/Tally/busy/Add" + retry)).contains("key-expired");
            assertThat(node.entity(Tally.class, "busy").await(new Tally.Get())).isEqualTo(210);
        }
    }

    @Test
    void another_origin_gets_no_socket() throws IOException {
        for (URI address : List.of(web, api)) {
            try (RawSocket socket = new RawSocket(address, "Origin: https://other.example")) {
                assertThat(socket.status).isEqualTo(403);
            }
        }
    }

    @Test
    void what_a_socket_must_not_carry_is_sent_to_http() throws Exception {
        HttpResponse<String> offer =
                send("GET", "/room/o", "Accept", "text/event-stream; muster-socket=1", "Cookie", "user=bob");
        String[] parts =
                offer.headers().firstValue("Muster-Socket").orElseThrow().split(" ", -1);
        assertThat(parts).startsWith("/muster/socket", "/room/o");
        try (RawSocket ann = new RawSocket(web, "Cookie: user=ann");
                RawSocket bob = new RawSocket(web, "Cookie: user=bob")) {
            String asBob = "1 GET /cookie\nMuster-Cookies: " + parts[2] + "\n\n";
            assertThat(bob.call(asBob)).isEqualTo("200 user=bob");
            assertThat(ann.call(asBob)).isEqualTo("421 ");
            assertThat(ann.call("2 GET /metrics\n\n")).isEqualTo("421 ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0 GET /cookie\n\n", "1 GET /cookie\n", "1 PUT /a\n\n", "1 GET /cookie\nCookie: x\n\n"})
    void a_malformed_message_closes_the_socket(String message) throws IOException {
        try (RawSocket socket = new RawSocket(web)) {
            socket.send(message);

            assertThat(socket.receive()).isEqualTo("closed 1008");
        }
    }

    @Test
    void a_text_frame_that_is_not_utf_8_closes_the_socket() throws IOException {
        try (RawSocket socket = new RawSocket(web)) {
            socket.write(new byte[] {(byte) 0x81, (byte) 0x81, 0, 0, 0, 0, (byte) 0xFF});

            assertThat(socket.receive()).isEqualTo("closed 1007");
        }
    }

    @ParameterizedTest
    @CsvSource({"Upgrade, 8", "keep-alive, 13"})
    void an_invalid_handshake_is_told_the_supported_version(String connection, int version) throws IOException {
        try (Socket socket = new Socket(web.getHost(), web.getPort())) {
            String handshake = "GET /muster/socket HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: "
                    + connection + "\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: "
                    + version + "\r\n\r\n";
            socket.getOutputStream().write(handshake.getBytes(StandardCharsets.US_ASCII));

            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 400")
                    .contains("Sec-WebSocket-Version: 13\r\n");
        }
    }

    @Test
    void fragments_are_joined_up_to_the_size_limit() throws IOException {
        try (RawSocket socket = new RawSocket(web)) {
            socket.sendFrame(0x01, "1 GET /co");
            socket.sendFrame(0x80, "okie\n\n");
            assertThat(List.of(socket.receive(), socket.receive(), socket.receive()))
                    .endsWith("1 D\nnone", "1 E\n");

            socket.sendFrame(0x01, "x".repeat(16_000));
            socket.sendFrame(0x00, "x".repeat(1000));

            assertThat(socket.receive()).isEqualTo("closed 1009");
        }
    }

    @Test
    void a_stream_ends_when_it_is_canceled_or_its_socket_closes() throws IOException {
        try (RawSocket socket = new RawSocket(web)) {
            socket.send("1 GET /room/c\n\n");
            socket.send("2 GET /room/c\n\n");
            await().atMost(PATIENCE).until(() -> node.presence("c").count().sessions() == 2);

            socket.send("1 CANCEL");

            await().atMost(PATIENCE).until(() -> node.presence("c").count().sessions() == 1);
        }
        await().atMost(PATIENCE).until(() -> node.presence("c").count().sessions() == 0);
    }

    @Test
    void a_silent_or_slow_client_is_dropped() throws IOException {
        ServerSettings impatient = new ServerSettings(
                () -> 10, 1024, 1024, PATIENCE, PATIENCE, PATIENCE, true, SocketPolicy.ON, Duration.ofMillis(500));
        try (WebServer server =
                        new WebServer("127.0.0.1", 0, List.of(), table, impatient, NodeSockets.standalone(), null);
                RawSocket socket = new RawSocket(server.address().resolve("/muster/socket"))) {
            socket.send("1 GET /room/s\n\n");
            socket.write(new byte[] {(byte) 0x81, (byte) 0xFD});

            await().atMost(PATIENCE).until(() -> socket.receive().equals("closed 0"));
            await().atMost(PATIENCE).until(() -> node.presence("s").count().sessions() == 0);
        }
    }

    @Test
    void only_a_client_that_reconnects_has_to_renew_its_presence() {
        ServerSentEvents events = ServerSentEvents.joining(node.presence("r"), "ann");

        assertThat(RetryStream.withRenewals(events, null)).isSameAs(events);
        assertThat(RetryStream.withRenewals(events, "*/*")).isSameAs(events);
        assertThat(RetryStream.withRenewals(events, "text/event-stream")).isNotSameAs(events);
        assertThat(RetryStream.withRenewals(events, "text/event-stream; muster-fallback=ticket"))
                .isNotSameAs(events);
    }

    @Test
    void presence_over_http_has_to_be_renewed() {
        List<Object> received = new CopyOnWriteArrayList<>();
        Presence room = node.presence("h");
        new SharedSubscription.Source(
                        new LatestValue.Nothing(room),
                        new SharedSubscription.Seat(room, "ann", Map.of()),
                        Duration.ofSeconds(1))
                .subscribe(new Flow.Subscriber<>() {
                    @Override
                    public void onSubscribe(Flow.Subscription subscription) {}

                    @Override
                    public void onNext(Object element) {
                        received.add(element);
                        received.add(node.presence("h").count().sessions());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        received.add(failure);
                    }

                    @Override
                    public void onComplete() {
                        received.add("end");
                    }
                });

        await().atMost(PATIENCE).until(() -> received.contains("end"));
        await().atMost(PATIENCE).until(() -> node.presence("h").count().sessions() == 0);
        assertThat(received).startsWith(SharedSubscription.Renewal.DUE).hasSize(3);
    }

    @Test
    void preflights_redirects_and_policies_work_as_a_browser_expects() throws Exception {
        String[] origin = {"Origin", "http://localhost:5173", "Access-Control-Request-Headers", "idempotency-key"};

        HttpResponse<String> preflight = send("OPTIONS", "/add/p", origin);

        assertThat(preflight.statusCode()).isEqualTo(204);
        assertThat(preflight.headers().firstValue("Access-Control-Allow-Methods"))
                .contains("POST");
        assertThat(preflight.headers().firstValue("Access-Control-Allow-Headers"))
                .contains("idempotency-key");
        assertThat(send("OPTIONS", "/add/p", "Origin", "https://other.example").statusCode())
                .isEqualTo(403);
        assertThat(send("GET", "/moved", origin).headers().firstValue("Location"))
                .contains("/Jos%C3%A9");
        assertThat(send("GET", "/loose", origin).headers().firstValue("Content-Security-Policy"))
                .contains("default-src *");
    }

    @Test
    void a_stopping_server_sends_sockets_away_and_still_answers_health_checks() throws Exception {
        try (WebServer server = NodeRoutes.startServer(
                        "127.0.0.1", 0, List.of(), table, SocketPolicy.ON, NodeSockets.standalone(), null);
                RawSocket socket = new RawSocket(server.address().resolve("/muster/socket"))) {
            socket.send("1 GET /room/g\n\n");
            await().atMost(PATIENCE).until(() -> node.presence("g").count().sessions() == 1);

            server.drain();

            await().atMost(PATIENCE).until(() -> socket.receive().equals("0 C\n"));
            HttpRequest probe =
                    HttpRequest.newBuilder(server.address().resolve("/live")).build();
            assertThat(HTTP.send(probe, HttpResponse.BodyHandlers.discarding()).statusCode())
                    .isEqualTo(200);
        }
    }
}
