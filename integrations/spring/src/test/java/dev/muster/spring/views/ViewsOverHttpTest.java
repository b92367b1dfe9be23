package dev.muster.spring.views;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Runs {@link Auctions} with a real node, on each web stack. */
@Tag("slow")
@Tag("real-time")
@Timeout(300)
class ViewsOverHttpTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String READINESS = "/actuator/health/readiness";

    private final HttpClient client = HttpClient.newHttpClient();
    private ConfigurableApplicationContext context;

    @TempDir
    private Path data;

    /** A second view, whose build cannot finish until the gate opens. */
    @Profile("sellers")
    @RestController
    static class Sellers {
        private final ViewQuery<String> sellers;

        Sellers(ViewQuery<String> sellers) {
            this.sellers = sellers;
        }

        @Bean
        static Semaphore gate() {
            return new Semaphore(0);
        }

        @Bean
        static View<String> sellerView(Semaphore gate) {
            return View.ofState("sellers", Lot.class, String.class, (id, lot) -> {
                gate.acquireUninterruptibly();
                return Optional.of(lot.seller());
            });
        }

        @GetMapping("/sellers")
        CompletionStage<Long> count() {
            return sellers.count();
        }
    }

    @AfterEach
    void stop() {
        context.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void a_controller_returns_pages_as_json_and_failures_as_problems(String stack) throws Exception {
        start(stack);
        List.of(1, 2, 3).forEach(price -> offer("lot" + price, price));
        await().atMost(PATIENCE).until(() -> get("/sellers/ann/lots").body().matches(".*lot1.*lot2.*\"next\":\".*"));

        String first = get("/sellers/ann/lots").body();
        String token = new ObjectMapper().readTree(first).get("next").textValue();
        String last = get("/sellers/ann/lots?after=" + token).body();

        assertThat(first).isEqualTo(pageOf('"' + token + '"', 1, 2));
        assertThat(last).isEqualTo(pageOf("null", 3));
        for (String path : List.of("ann/lots?after=nonsense", "bob/lots?after=" + token, "ann/lots/live?after=x")) {
            HttpResponse<String> refused = get("/sellers/" + path);
            assertThat(refused.statusCode()).as(path).isEqualTo(400);
            assertThat(refused.body()).contains("page token", "\"outcome\":\"not-applied\"");
        }
        offer("broken", -1);
        HttpResponse<String> failed = get("/sellers/ann/lots/with/broken");
        assertThat(failed.statusCode()).isEqualTo(500);
        assertThat(failed.body()).contains("\"outcome\"").doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void a_watch_ends_without_a_failure_when_the_application_stops_and_continues_on_the_next(String stack)
            throws Exception {
        start(stack);
        Iterator<String> lines = watch();
        assertThat(nextData(lines)).isEqualTo(pageOf("null"));
        offer("lot1", 1);
        assertThat(nextData(lines)).isEqualTo(pageOf("null", 1));

        context.close();
        List<String> rest = new ArrayList<>();
        lines.forEachRemaining(rest::add);
        start(stack);
        lines = watch();

        assertThat(rest).noneMatch(line -> line.contains("failed"));
        assertThat(nextData(lines)).isEqualTo(pageOf("null", 1));
        offer("lot2", 2);
        assertThat(nextData(lines)).isEqualTo(pageOf("null", 1, 2));
    }

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void until_a_view_is_built_the_application_is_not_ready_and_the_view_asks_for_a_retry(String stack)
            throws Exception {
        start(stack);
        offer("lot1", 1);
        context.close();

        start(stack, "sellers");
        HttpResponse<String> early = get("/sellers");
        int earlyReadiness = get(READINESS).statusCode();
        context.getBean(Semaphore.class).release(1000);

        assertThat(early.statusCode()).isEqualTo(503);
        assertThat(early.headers().firstValue("Retry-After")).hasValue("1");
        assertThat(earlyReadiness).isEqualTo(503);
        await().atMost(PATIENCE).until(() -> get(READINESS).statusCode() == 200);
        assertThat(get("/sellers").body()).isEqualTo("1");
    }

    private void start(String stack, String... profiles) {
        context = new SpringApplicationBuilder(Auctions.class, Sellers.class)
                .profiles(profiles)
                .run(
                        "--server.address=127.0.0.1",
                        "--spring.main.web-application-type=" + stack,
                        "--muster.port=0",
                        "--muster.data=" + data);
    }

    private void offer(String id, long price) {
        context.getBean(Node.class)
                .entity(Lot.class, id)
                .ask(new Lot.Offer("ann", price, Instant.EPOCH), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    private static String pageOf(String next, Integer... prices) {
        List<String> rows = Stream.of(prices)
                .map(price -> "{\"id\":\"lot" + price + "\",\"value\":{\"seller\":\"ann\",\"price\":" + price
                        + ",\"ends\":\"1970-01-01T00:00:00Z\"}}")
                .toList();
        return "{\"rows\":[" + String.join(",", rows) + "],\"next\":" + next + ",\"failedEntities\":0}";
    }

    private Iterator<String> watch() throws IOException, InterruptedException {
        return client.send(request("/sellers/ann/lots/live"), BodyHandlers.ofLines())
                .body()
                .iterator();
    }

    private static String nextData(Iterator<String> lines) {
        String line = lines.next();
        return line.startsWith("data:") ? line.substring("data:".length()).strip() : nextData(lines);
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return client.send(request(path), BodyHandlers.ofString());
    }

    private HttpRequest request(String path) {
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .build();
    }
}
