package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.runtime.http.NodeSockets;
import dev.muster.runtime.http.ServerSettings;
import dev.muster.runtime.http.SocketPolicy;
import dev.muster.runtime.memory.HttpMemory;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
@Tag("extended")
class WebServerTest {
    /** A response size, in bytes, that exceeds the socket buffers of a connection. */
    private static final int LARGE = 32 << 20;

    private static final byte[] FILE = new byte[8 << 20];
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final CountDownLatch slow = new CountDownLatch(1);
    private final Semaphore arrived = new Semaphore(0);
    private Routes routes;
    private WebServer server;

    @BeforeEach
    void start() throws IOException {
        routes = new Routes(WebToken.NONE, HttpMemory.chargingTo(new MemoryBudget(16 << 20)))
                .get(
                        "/hello",
                        request -> WebResponse.text(
                                "hello " + request.query("name").orElse("you")))
                .get("/items/{id}", request -> WebResponse.text(request.parameter("id")))
                .post("/echo", request -> WebResponse.text(request.body()))
                .get("/picky", request -> {
                    throw new HttpProblem(400, "count must be positive, was -1");
                })
                .get(
                        "/price",
                        request -> WebResponse.text(URI.create("https://prices.example/secret detail")
                                .getHost()))
                .get("/slow", request -> {
                    arrived.release();
                    slow.await();
                    return WebResponse.text("at last");
                })
                .get("/large", request -> WebResponse.text("x".repeat(LARGE)))
                .get("/file", request -> new WebResponse(200, "text/plain", FILE, Map.of()))
                .get("/error", request -> {
                    throw new NoClassDefFoundError("secret detail");
                })
                .quick("/quick-error", request -> {
                    throw new StackOverflowError("secret detail");
                })
                .get("/null", request -> null)
                .get("/interrupted", request -> {
                    Thread.currentThread().interrupt();
                    throw new IllegalStateException("secret detail");
                })
                .get(
                        "/redirect",
                        request -> WebResponse.of(303, "text/plain", "")
                                .with("Location", request.query("to").orElseThrow()))
                .get(
                        "/headers",
                        request -> WebResponse.text("body")
                                .with("Content-Length", "999")
                                .with("X-Padded", " value ")
                                .with(
                                        "X-Cookie-Length",
                                        "" + request.header("Cookie").orElse("").length()))
                .quick(
                        "/thread",
                        request -> WebResponse.text(Thread.currentThread().getName()))
                .quick("/live", request -> WebResponse.text("live"))
                .get("/broken", request -> {
                    throw new IllegalStateException("secret detail");
                });
        routes.events("/events", () -> Long.toString(System.nanoTime()), request -> {
            arrived.release();
            return () -> {};
        });
        server = WebServer.start("127.0.0.1", 0, List.of("public.example"), routes);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @ParameterizedTest(name = "GET {0} => {1} {2}")
    @CsvSource({
        "/hello, 200, hello you",
        "/hello?name=Ann%20B, 200, hello Ann B",
        "/items/a%2Fb, 200, a/b",
        "/items/, 404, nothing is served",
        "/nothing, 404, nothing is served at /nothing",
        "/echo, 405, supports only POST",
        "/picky, 400, 'count must be positive, was -1'",
        "/price, 400, log for the cause",
        "/broken, 500, log for the cause",
        "/error, 500, log for the cause",
        "/quick-error, 500, log for the cause",
        "/null, 500, log for the cause",
        "/interrupted, 500, log for the cause",
        "/items/Ren%C3%A9+%F0%9F%9B%92, 200, Ren\u00e9+\ud83d\uded2",
        "/items/Ren%E9, 400, the path is not UTF-8",
        "/items/%ED%A0%80, 400, the path is not UTF-8",
        "/hello?name=Ann+B%2B, 200, hello Ann B+",
        "/hello?name=Ren%E9, 400, the query is not UTF-8",
        "/hello?name=Ren\u00c3\u00a9, 200, hello Ren\u00e9",
        "/hello?name=Ren\u00e9, 400, the query is not UTF-8",
        "/redirect?to=/%C4%8D%C4%8Ax, 303, Location: /%C4%8D%C4%8Ax",
        "/redirect?to=/%0D%0Ax, 400, must not contain control characters",
        "/hello?name=%zz, 400, ''"
    })
    void responds_according_to_the_routes(String path, int status, String part) throws Exception {
        String answer = raw("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");

        assertThat(answer).startsWith("HTTP/1.1 " + status).contains(part).doesNotContain("secret detail");
    }

    @Test
    void every_response_has_the_security_headers() throws Exception {
        HttpResponse<String> answer = get("/hello");

        assertThat(answer.headers().firstValue("Content-Security-Policy"))
                .hasValueSatisfying(policy -> assertThat(policy)
                        .contains("default-src 'self'", "frame-ancestors 'none'", "base-uri 'none'")
                        .doesNotContain("unsafe"));
        assertThat(answer.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
    }

    @Test
    void errors_are_problem_documents() throws Exception {
        HttpResponse<String> answer = get("/nothing");

        assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/problem+json");
        assertThat(answer.body())
                .isEqualTo("{\"status\":404,\"title\":\"Not Found\",\"detail\":\"nothing is served at /nothing\"}");
    }

    @Test
    void a_body_of_64_KiB_is_read_and_a_longer_one_refused() throws Exception {
        assertThat(post("x".repeat(WebServer.MAX_BODY_BYTES))).isEqualTo(200);
        assertThat(post("x".repeat(WebServer.MAX_BODY_BYTES + 1))).isEqualTo(413);
    }

    @Test
    void a_rejection_arrives_completely_while_the_client_is_still_sending() throws Exception {
        for (int round = 0; round < 50; round++) {
            assertThat(post("x".repeat(8 * WebServer.MAX_BODY_BYTES)))
                    .as("round %d", round)
                    .isEqualTo(413);
        }
    }

    @Test
    void a_chunked_body_is_bounded_too() throws Exception {
        String chunk = "8000\r\n" + "x".repeat(0x8000) + "\r\n";

        String head =
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
        String answer = raw(head + chunk.repeat(3) + "0\r\n\r\n");

        assertThat(answer).startsWith("HTTP/1.1 413");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET\r\n\r\n",
                "\u0000\u0001\u0002\u0003\r\n\r\n",
                "GET /%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
                "GET /hello HTTP/1.1\r\nConnection: close\r\n\r\n",
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: -5\r\n\r\n",
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: banana\r\n\r\n",
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 2\r\n\r\n\u00ff\u00fe"
            })
    void a_malformed_request_gets_400_and_the_server_keeps_running(String request) throws Exception {
        String answer = raw(request);

        assertThat(answer).startsWith("HTTP/1.1 400");
        assertThat(get("/hello").statusCode()).isEqualTo(200);
    }

    @Test
    void a_request_with_an_unknown_host_name_is_rejected() throws Exception {
        assertThat(raw(hello("Host: evil.example"))).startsWith("HTTP/1.1 403").contains("muster.web-names");
        assertThat(raw(hello("Host: localhost\r\nOrigin: http://evil.example"))).startsWith("HTTP/1.1 403");
        assertThat(raw(hello("Host: localhost\r\nOrigin: http://localhost:1"))).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest(name = "Origin {0}, Sec-Fetch-Site {1} => {2}")
    @CsvSource({
        "https://public.example, same-origin, 200",
        "https://evil.example, same-origin, 403",
        "null, same-origin, 200",
        "null, same-site, 403",
        "null, cross-site, 403"
    })
    void accepts_its_own_pages_behind_a_proxy_and_without_a_referrer(String origin, String site, int status)
            throws Exception {
        String answer = raw(hello("Host: localhost\r\nOrigin: " + origin + "\r\nSec-Fetch-Site: " + site));

        assertThat(answer).startsWith("HTTP/1.1 " + status).doesNotContainIgnoringCase("Allow-Origin: null");
    }

    @Test
    void the_referrer_policy_lets_browsers_send_the_origin_of_a_form() throws Exception {
        assertThat(get("/hello").headers().firstValue("Referrer-Policy")).hasValue("same-origin");
    }

    @Test
    void one_connection_serves_several_requests_in_order() throws Exception {
        String request = " HTTP/1.1\r\nHost: localhost\r\n\r\n";

        String answer = raw("GET /items/1" + request + "GET /nothing" + request + "HEAD /items/2" + request
                + hello("Host: localhost"));

        assertThat(answer)
                .containsSubsequence("200 OK", "\r\n\r\n1HTTP/1.1 404", "200 OK", "\r\n\r\nHTTP/1.1 200 OK")
                .containsOnlyOnce("Connection: close")
                .endsWith("hello you");
    }

    @Test
    void a_draining_server_asks_its_clients_to_close() throws Exception {
        server.drain();

        assertThat(raw("GET /live HTTP/1.1\r\nHost: localhost\r\n\r\n"))
                .contains("Connection: close")
                .endsWith("live");
    }

    @Test
    void the_server_frames_the_body_whatever_headers_the_handler_sets() throws Exception {
        HttpResponse<String> answer = get("/headers");

        assertThat(answer.body()).isEqualTo("body");
        assertThat(answer.headers().firstValue("X-Padded")).hasValue("value");
    }

    @Test
    void large_cookies_are_accepted_up_to_a_limit() throws Exception {
        String request = "GET /headers HTTP/1.1\r\nHost: localhost\r\nCookie: %s\r\n\r\n";

        assertThat(raw(String.format(request, "x".repeat(200_000)))).contains("X-Cookie-Length: 200000");
        assertThat(raw(String.format(request, "x".repeat(300_000))))
                .startsWith("HTTP/1.1 431")
                .contains("Content-Security-Policy", "Muster-Response");
    }

    @Test
    void a_quick_handler_does_not_run_on_an_event_loop() throws Exception {
        assertThat(get("/thread").body()).startsWith("muster-web-quick");
    }

    @Test
    void a_client_that_closes_its_output_still_gets_a_slow_response() throws Exception {
        try (Socket socket = connect()) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            send(socket, "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n");
            socket.shutdownOutput();
            assertThat(socket.getInputStream().readNBytes(2)).asString().isEqualTo("HT");

            slow.countDown();

            assertThat(socket.getInputStream().readAllBytes())
                    .asString()
                    .startsWith("TP/1.1 200 OK")
                    .endsWith("at last");
        }
    }

    @Test
    void requests_whose_clients_have_gone_give_up_their_places_in_the_queue() throws Exception {
        for (int i = 0; i < 16 + 256; i++) {
            try (Socket socket = connect()) {
                send(socket, "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n");
            }
        }
        await().atMost(PATIENCE).until(() -> arrived.availablePermits() == 16);

        await().atMost(PATIENCE).until(() -> connectionsInMemory() <= 16);
        slow.countDown();

        assertThat(get("/hello").statusCode()).isEqualTo(200);
        assertThat(arrived.availablePermits()).isEqualTo(16);
    }

    @Test
    void only_health_checks_are_served_beyond_the_limit_of_connections() throws Exception {
        restartWith(0, PATIENCE);

        assertThat(get("/hello").statusCode()).isEqualTo(503);
        assertThat(get("/live").body()).isEqualTo("live");
    }

    private void restartWith(int maxConnections, Duration timeout) throws IOException {
        server.close();
        ServerSettings settings = new ServerSettings(
                () -> maxConnections,
                1024,
                WebServer.MAX_BODY_BYTES,
                timeout,
                timeout,
                PATIENCE,
                true,
                SocketPolicy.DIRECT,
                ServerSettings.PING_INTERVAL);
        server = new WebServer("127.0.0.1", 0, List.of(), routes, settings, NodeSockets.standalone(), null);
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String hello(String headers) {
        return "GET /hello HTTP/1.1\r\n" + headers + "\r\nConnection: close\r\n\r\n";
    }

    @Test
    void clients_that_disconnect_in_the_middle_of_a_request_leave_no_trace() throws Exception {
        for (int i = 0; i < 40; i++) {
            try (Socket socket = connect()) {
                socket.getOutputStream().write("GET /hello HTTP/1.1\r\nHo".getBytes(StandardCharsets.UTF_8));
            }
        }

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(get("/hello").statusCode()).isEqualTo(200));
    }

    @Test
    void liveness_is_served_while_all_handlers_block_and_excess_requests_are_rejected() throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(server.address().resolve("/slow")).build();
        List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            answers.add(client.sendAsync(request, HttpResponse.BodyHandlers.ofString()));
        }
        await().atMost(PATIENCE)
                .until(() -> answers.stream().filter(CompletableFuture::isDone).count() == 300 - 16 - 256);

        assertThat(get("/live").body()).isEqualTo("live");

        slow.countDown();
        assertThat(answers).extracting(answer -> answer.join().statusCode()).containsOnly(200, 503);
    }

    @ParameterizedTest(name = "GET {0} => {1}")
    @CsvSource({"/live, 200", "/hello, 400", "/nothing, 400", "/%E9, 400"})
    void a_request_without_a_host_header_can_reach_only_the_health_routes(String path, int status) throws Exception {
        assertThat(raw("GET " + path + " HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 " + status);
        assertThat(raw("GET " + path + " HTTP/1.1\r\nHost:\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 " + status);
        assertThat(raw("GET " + path + " HTTP/1.1\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 400");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /hello HTTP/1.1\r\nHo",
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nx"
            })
    void stalled_requests_do_not_delay_a_health_check(String half) throws Exception {
        List<Socket> halves = new ArrayList<>();
        try {
            for (int i = 0; i < 640; i++) {
                halves.add(connect());
                send(halves.get(i), half);
            }

            assertThat(get("/live").body()).isEqualTo("live");
        } finally {
            for (Socket socket : halves) {
                socket.close();
            }
        }
    }

    @Test
    void a_request_that_stalls_gets_408() throws Exception {
        restartWith(100, Duration.ofMillis(100));

        assertThat(raw("GET /hello HTTP/1.1\r\nHo")).startsWith("HTTP/1.1 408");
    }

    @Test
    void a_client_that_does_not_read_its_response_is_disconnected() throws Exception {
        restartWith(1, Duration.ofMillis(500));
        try (Socket socket = connect()) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            send(socket, "GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertThat(socket.getInputStream().read()).isEqualTo('H');

            await().atMost(PATIENCE).until(() -> get("/hello").statusCode() == 200);

            assertThat(bytesUntilTheEnd(socket)).isLessThan(LARGE);
        }
    }

    @Test
    void a_large_response_arrives_whole() throws Exception {
        assertThat(get("/large").body().length()).isEqualTo(LARGE);
    }

    @Test
    @Tag("slow")
    void downloads_wait_for_a_handler_thread_instead_of_being_dropped() {
        HttpRequest request =
                HttpRequest.newBuilder(server.address().resolve("/file")).build();

        List<CompletableFuture<HttpResponse<Void>>> answers = Stream.generate(
                        () -> client.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
                .limit(24)
                .toList();

        assertThat(answers).extracting(answer -> answer.join().statusCode()).containsOnly(200);
    }

    @Test
    void a_line_of_the_head_may_end_in_a_bare_line_feed_but_the_size_of_a_chunk_may_not() throws Exception {
        String chunked =
                "POST /echo HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";

        assertThat(raw("GET /live HTTP/1.0\r\n\n")).endsWith("live");
        assertThat(raw(chunked + "2\n{}\r\n0\r\n\r\n")).startsWith("HTTP/1.1 400");
    }

    @Test
    void a_client_that_closes_its_output_gets_its_stream() throws Exception {
        try (Socket socket = connect()) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            send(socket, "GET /events HTTP/1.0\r\nHost: localhost\r\n\r\n");
            socket.shutdownOutput();

            assertThat(socket.getInputStream().readNBytes(700))
                    .asString()
                    .hasSize(700)
                    .contains("event: snapshot");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/slow", "/events"})
    void a_client_that_leaves_before_the_end_of_its_response_leaves_no_connection_in_memory(String path)
            throws Exception {
        long before = connectionsInMemory();

        for (int i = 0; i < 12; i++) {
            try (Socket socket = connect()) {
                socket.setSoLinger(true, 0);
                socket.getOutputStream()
                        .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                assertThat(arrived.tryAcquire(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
            }
        }
        slow.countDown();

        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(500)).until(() -> connectionsInMemory() <= before);
    }

    /** Counts the reachable connections of all servers in this process. */
    private static long connectionsInMemory() throws JMException {
        Object histogram = ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        return histogram
                .toString()
                .lines()
                .filter(line -> line.endsWith(" dev.muster.runtime.http.Connection"))
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+", -1)[1]))
                .sum();
    }

    private static long bytesUntilTheEnd(Socket socket) {
        long bytes = 0;
        byte[] buffer = new byte[1 << 16];
        try {
            for (int read = 0; read >= 0; read = socket.getInputStream().read(buffer)) {
                bytes += read;
            }
        } catch (SocketException reset) {
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException("the connection stays open", e);
        }
        return bytes;
    }

    private HttpResponse<String> get(String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(server.address().resolve(path))
                .timeout(PATIENCE)
                .build();
        return client.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private int post(String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(server.address().resolve("/echo"))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.ofString()).statusCode();
    }

    private Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), server.address().getPort());
    }

    private String raw(String request) throws IOException {
        try (Socket socket = connect()) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            try (InputStream in = socket.getInputStream()) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8);
            }
        }
    }
}
