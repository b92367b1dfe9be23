package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.TestLog;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ctl sources} against a node in this process. Each test has its own source, which counts its records. */
@Tag("extended")
@Tag("real-time")
class SourcesCommandTest {
    private static final Map<String, TestLog> LOGS = Map.of(
            "poisoned", new TestLog(1), "replayed", new TestLog(1), "paused", new TestLog(1), "cut", new TestLog(1));

    private static Node node;

    static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Add> {
        record Add() implements Request<Tally, Void> {}

        record Get() implements Request<Tally, Integer> {}

        Tally() {
            super(0);
            on(Add.class, add -> persist(add).thenDone());
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Integer apply(Integer count, Add event) {
            return count + 1;
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        Shop.writeToken();
        Node.Builder shop = Shop.serve(Node.named("shop").port(0).data(data)).entity(Tally.class, Tally::new);
        LOGS.forEach((name, log) -> shop.source(name, log.from(Start.EARLIEST), (record, to) -> {
            if (record.text().startsWith("<")) {
                throw new IllegalArgumentException("cannot parse " + record.text());
            }
            to.send(Tally.class, name, new Tally.Add());
        }));
        node = shop.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void a_poison_record_is_reported_everywhere_and_skipped_with_the_printed_command() throws Exception {
        append("poisoned", "1", "<b>\nsecret", "2");
        await().atMost(Shop.PATIENCE).until(() -> run("sources").out().contains("cannot parse <b>\\nsecret"));

        assertThat(run("sources").code()).isEqualTo(1);
        CtlRun status = run("status", "--strict");
        assertThat(status.out())
                .contains("NEEDS ATTENTION", "the source [poisoned] is stalled in 1 of 1 partitions; run: muster ctl");
        assertThat(status.code()).isEqualTo(1);
        assertThat(send("GET", "/muster/status").body()).doesNotContain("secret");
        assertThat(send("GET", "/console/sources").body())
                .contains("is stalled")
                .doesNotContain("secret");
        assertThat(metric("muster_source_stalled_partitions", "poisoned")).isEqualTo(1);
        assertThat(metric("muster_source_lag_offsets", "poisoned")).isEqualTo(2);

        CtlRun unnamed = run("sources", "skip", "poisoned");
        assertThat(unnamed.code()).isEqualTo(2);
        String[] printed =
                unnamed.err().strip().replaceAll("(?s).*run: muster ctl |'", "").split(" ", -1);
        assertThat(run(printed).code()).isZero();

        awaitCount("poisoned", 2);
        assertThat(run(printed).err()).contains("nothing was skipped");
        assertThat(source("poisoned").path("problems")).isEmpty();
        assertThat(metric("muster_source_skips_total", "poisoned")).isEqualTo(1);
    }

    @Test
    void a_reset_prints_what_repeats_and_changes_nothing_without_execute() {
        append("replayed", "1", "2", "3");
        awaitCount("replayed", 3);

        CtlRun preview = run("sources", "reset", "replayed", "earliest");
        assertThat(preview.code()).isEqualTo(2);
        assertThat(preview.out()).containsPattern("REPEATED +SKIPPED\n0 +\\S+ +3 +0");
        assertThat(source("replayed").path("paused").asBoolean()).isFalse();

        CtlRun reset = run("sources", "reset", "replayed", "earliest", "--execute");
        assertThat(reset.out()).startsWith(preview.out()).contains("muster ctl sources resume replayed");
        assertThat(run("sources", "resume", "replayed").code()).isZero();
        awaitCount("replayed", 6);
    }

    @Test
    void a_paused_source_shows_its_lag_until_it_is_resumed() {
        append("paused", "1");
        awaitCount("paused", 1);

        assertThat(run("sources", "pause", "paused").code()).isZero();
        append("paused", "2", "3");

        assertThat(run("sources", "paused").out()).containsPattern("paused +yes +1 +2 ");
        assertThat(run("sources", "reset", "paused", "latest").out()).containsPattern("\n0 +\\S+ +0 +2");
        assertThat(run("sources", "resume", "paused").code()).isZero();
        awaitCount("paused", 3);
    }

    @Test
    void a_source_whose_log_is_unreachable_has_a_problem_until_the_log_returns() {
        append("cut", "1");
        awaitCount("cut", 1);

        log("cut").setAvailable(false);
        await().atMost(Shop.PATIENCE).until(() -> run("sources", "cut").code() == 1);
        assertThat(run("sources", "skip", "cut").err()).contains("no stall that a skip would resolve");

        log("cut").setAvailable(true);
        await().atMost(Shop.PATIENCE).until(() -> run("sources", "cut").code() == 0);
    }

    @Test
    void an_unknown_source_or_start_is_a_usage_error() {
        CtlRun name = run("sources", "pause", "male");
        CtlRun start = run("sources", "reset", "cut", "yesterday", "--execute");

        assertThat(name.err()).contains("no source [male]; it has [cut, paused, poisoned, replayed]");
        assertThat(start.err()).contains("start must be earliest, latest or a time");
        assertThat(List.of(name.code(), start.code())).containsOnly(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET ", "GET /reset-preview", "POST /pause", "POST /resume", "POST /reset", "POST /skip"})
    void every_route_needs_the_token(String route) throws Exception {
        String[] parts = route.split(" ", -1);

        assertThat(send(parts[0], "/muster/sources" + parts[1] + "?name=cut").statusCode())
                .isEqualTo(401);
    }

    private static HttpResponse<String> send(String method, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.webAddress() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static double metric(String name, String source) {
        return node.metrics().stream()
                .filter(metric -> metric.name().equals(name))
                .mapToDouble(metric -> metric.values().getOrDefault(source, Double.NaN))
                .sum();
    }

    private static TestLog log(String source) {
        return Objects.requireNonNull(LOGS.get(source));
    }

    private static void append(String source, String... values) {
        List.of(values).forEach(value -> log(source).append("key", value));
    }

    private static void awaitCount(String source, int count) {
        await().atMost(Shop.PATIENCE)
                .until(() -> node.entity(Tally.class, source).await(new Tally.Get()) == count);
    }

    private static JsonNode source(String name) {
        return run("sources", name, "--json").json().path("rows").path(0);
    }

    private static CtlRun run(String... arguments) {
        return CtlRun.at(node.webAddress(), arguments);
    }
}
