package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.memory.RequestBodies;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class FloodedRoutesTest {
    private static final String LARGE = "x".repeat(60_000);

    private final MemoryBudget budget = new MemoryBudget(1 << 10);
    private final HttpMemory memory = HttpMemory.chargingTo(budget);
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger blocked = new AtomicInteger();
    private final CountDownLatch gate = new CountDownLatch(1);
    private WebServer server;

    @BeforeEach
    void start() throws IOException {
        Routes routes = new Routes(WebToken.NONE, memory).limitStreams(1);
        routes.post("/echo", request -> WebResponse.text(request.body())).post("/block", request -> {
            blocked.incrementAndGet();
            gate.await();
            return WebResponse.noContent();
        });
        routes.events("/stream", () -> "application");
        NodeRoutes.forOperators(routes)
                .post("/operator", request -> WebResponse.noContent())
                .events("/console", () -> "operator");
        server = WebServer.start("127.0.0.1", 0, List.of(), routes);
    }

    @AfterEach
    void stop() {
        gate.countDown();
        server.close();
    }

    @Test
    void a_body_without_room_is_refused_as_not_applied_unless_an_operator_sent_it() {
        try (RequestBodies.Charge other = memory.bodies().open(null)) {
            other.tryResize(1 << 20);

            HttpResponse<String> refused = post("/echo", LARGE).join();

            assertThat(refused.statusCode()).isEqualTo(429);
            assertThat(refused.headers().firstValue("Retry-After")).contains("1");
            assertThat(refused.body()).contains("\"outcome\":\"not-applied\"");
            assertThat(post("/operator", LARGE).join().statusCode()).isEqualTo(204);
        }
        assertThat(post("/echo", LARGE).join().body()).isEqualTo(LARGE);
        await().until(() -> budget.usedBytes() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Transfer-Encoding: chunked\r\n\r\n0\r\n"})
    void many_short_headers_or_trailers_are_charged_until_their_connection_closes(String before) throws IOException {
        String request = "POST /echo HTTP/1.1\r\nHost: localhost\r\n" + before + "a:b\r\n".repeat(1000);
        try (Socket socket =
                new Socket(server.address().getHost(), server.address().getPort())) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));

            await().until(() -> budget.usedBytes() > 200_000);
        }
        await().until(() -> budget.usedBytes() == 0);
    }

    @Test
    void operators_are_served_while_every_handler_of_the_application_is_blocked() {
        for (int index = 0; index < 16; index++) {
            Object unused = post("/block", "");
        }
        await().until(() -> blocked.get() == 16);

        assertThat(post("/operator", "").join().statusCode()).isEqualTo(204);
    }

    @Test
    void operators_get_a_stream_while_the_application_has_taken_all() throws Exception {
        try (InputStream taken = open("/stream").body();
                InputStream console = open("/console").body()) {
            assertThat(taken.read()).isNotNegative();
            assertThat(new String(console.readNBytes(30), StandardCharsets.UTF_8))
                    .doesNotContain("this node has reached");
        }
    }

    private HttpResponse<InputStream> open(String path) throws Exception {
        return client.send(request(path).build(), HttpResponse.BodyHandlers.ofInputStream());
    }

    private CompletableFuture<HttpResponse<String>> post(String path, String body) {
        return client.sendAsync(
                request(path).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(server.address().resolve(path)).timeout(Duration.ofSeconds(30));
    }
}
