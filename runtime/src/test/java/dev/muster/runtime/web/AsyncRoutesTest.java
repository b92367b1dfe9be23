package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.http.RequestHead;
import dev.muster.runtime.http.Responder;
import dev.muster.runtime.http.Response;
import dev.muster.sharding.Overloaded;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class AsyncRoutesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final CompletableFuture<WebResponse> slow = new CompletableFuture<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final Routes routes = new Routes();
    private WebServer server;

    @BeforeEach
    void start() throws IOException {
        routes.resource("/script", "META-INF/resources/muster-events.js");
        routes.get("/blocking", request -> {
            waiting.incrementAndGet();
            return slow.get();
        });
        routes.get("/fast", request -> WebResponse.text("fast"));
        routes.getAsync("/slow", request -> {
            waiting.incrementAndGet();
            return slow;
        });
        routes.withContentSecurityPolicy("default-src *")
                .getAsync("/ready", request -> CompletableFuture.completedStage(WebResponse.text("ready")));
        routes.withToken().getAsync("/secret", request -> slow);
        routes.postAsync("/fail/{how}", request -> switch (request.parameter("how")) {
            case "problem" ->
                CompletableFuture.supplyAsync(() -> {
                    throw new HttpProblem(418, "teapot");
                });
            case "argument" -> CompletableFuture.failedStage(new IllegalArgumentException("bad"));
            case "overloaded" -> CompletableFuture.failedStage(new Overloaded("busy"));
            case "empty" -> CompletableFuture.completedStage(null);
            case "null" -> null;
            default -> throw new StackOverflowError();
        });
        server = WebServer.start("127.0.0.1", 0, List.of(), routes);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private CompletableFuture<HttpResponse<String>> get(String path) {
        return HTTP.sendAsync(
                HttpRequest.newBuilder(server.address().resolve(path))
                        .timeout(PATIENCE)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private List<CompletableFuture<HttpResponse<String>>> occupy(String path, int count) {
        List<CompletableFuture<HttpResponse<String>>> responses =
                Stream.generate(() -> get(path)).limit(count).toList();
        await().atMost(PATIENCE).until(() -> waiting.get() == count);
        return responses;
    }

    @Test
    void pending_stages_delay_no_other_route() {
        List<CompletableFuture<HttpResponse<String>>> pending = occupy("/slow", 40);

        assertThat(get("/fast").join().body()).isEqualTo("fast");
        slow.complete(WebResponse.text("done"));

        assertThat(pending).extracting(response -> response.join().body()).containsOnly("done");
    }

    @Test
    void blocked_handlers_delay_neither_files_nor_stages() {
        occupy("/blocking", 16);

        assertThat(get("/script").join().body()).contains("export function listen");
        assertThat(get("/ready").join().headers().firstValue("Content-Security-Policy"))
                .contains("default-src *");
    }

    @ParameterizedTest
    @CsvSource({"problem, 418", "argument, 400", "overloaded, 503", "empty, 500", "null, 500", "error, 500"})
    void a_failure_has_the_status_that_it_has_in_a_blocking_handler(String how, int status) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(server.address().resolve("/fail/" + how))
                .header("Idempotency-Key", "k")
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();

        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().firstValue("Muster-Key-Ignored")).isPresent();
    }

    @Test
    void a_protected_route_needs_the_token() {
        assertThat(get("/secret").join().statusCode()).isEqualTo(403);
    }

    @Test
    void a_stopping_server_finishes_pending_requests_and_refuses_new_ones() throws Exception {
        CompletableFuture<HttpResponse<String>> pending = occupy("/slow", 1).get(0);
        FutureTask<Boolean> drained = new FutureTask<>(() -> {
            server.drain();
            return true;
        });

        new Thread(drained).start();
        await().atMost(PATIENCE).until(() -> get("/ready").join().statusCode() == 503);
        slow.complete(WebResponse.text("done"));

        assertThat(drained.get()).isTrue();
        assertThat(pending.join().body()).isEqualTo("done");
    }

    @Test
    void a_call_that_a_stopping_server_turns_away_is_marked_as_not_run() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(server.address().resolve("/fail/problem"))
                .header("Idempotency-Key", "k")
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        server.drain();

        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.headers().firstValue("Muster-Not-Run")).isPresent();
    }

    @Test
    void a_client_that_goes_frees_its_place() {
        try (NodeThreads threads = NodeThreads.standalone("test")) {
            AsyncRequests requests = new AsyncRequests(threads, 1, Duration.ofDays(1));
            Client first = call(requests, "/slow");
            assertThat(call(requests, "/ready").status.join()).isEqualTo(503);

            first.ended.complete(null);

            await().atMost(PATIENCE).until(() -> call(requests, "/ready").status.join() == 200);
            requests.close();
        }
    }

    @Test
    void a_stage_that_never_completes_times_out_and_is_left_alone() {
        try (NodeThreads threads = NodeThreads.standalone("test")) {
            AsyncRequests requests = new AsyncRequests(threads, 1, Duration.ofMillis(1));

            assertThat(call(requests, "/slow").status.join()).isEqualTo(504);
            assertThat(call(requests, "/slow").status.join()).isEqualTo(504);
            assertThat(slow).isNotDone();
            requests.close();
        }
    }

    private Client call(AsyncRequests requests, String path) {
        Client client = new Client(new CompletableFuture<>(), new CompletableFuture<>());
        HttpCall call = new HttpCall(
                new RequestHead("GET", path, "", Map.of(), null, List.of()),
                routes,
                new SiteHeaders("", List.of()),
                client);
        call.findRoute();
        call.accept(new byte[0], name -> true);
        requests.start(call);
        return client;
    }

    private record Client(CompletableFuture<Integer> status, CompletableFuture<Void> ended) implements Responder {
        @Override
        public void send(Response response) {
            status.complete(response.status());
        }

        @Override
        public EventSink startStream(Map<String, String> headers, Runnable onReady) {
            throw new UnsupportedOperationException();
        }
    }
}
