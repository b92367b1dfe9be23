package dev.muster.runtime.api;

import static dev.muster.runtime.api.RawClient.head;
import static dev.muster.runtime.api.RawClient.post;
import static dev.muster.runtime.api.RawClient.watch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.live.Recorder;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The HTTP protocol, as a client on a real socket sees it. */
@Tag("real-time")
@Tag("extended")
class ApiServerTest {
    private static final String ADD_ONE = "{\"by\":1}";
    private static final Semaphore STALLED = new Semaphore(0);
    private static final CompletableFuture<Boolean> UNSTALLED = new CompletableFuture<>();

    private static Node node;
    private RawClient client;

    public static final class Counter extends DurableEntity<Counter, Long> {
        public record Add(long by) implements Request<Counter, Long> {}

        public record Get() implements Request<Counter, Long> {}

        public record Reset() implements Request<Counter, Void> {}

        public record Repeat(String text, int times) implements Request<Counter, String> {}

        public record Pad(int length) implements Request<Counter, String> {}

        /** Blocks in its constructor until the test lets it go on. */
        public record Stall() implements Request<Counter, Long> {
            public Stall {
                STALLED.release();
                UNSTALLED.join();
            }
        }

        public Counter() {
            super(0L);
            on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
            on(Pad.class, pad -> reply(" ".repeat(pad.length())));
            on(Stall.class, stall -> reply(state()));
            on(Get.class, get -> reply(state()));
            on(Reset.class, reset -> save(0L).thenDone());
            on(Repeat.class, repeat -> reply(state() + repeat.text().repeat(repeat.times())));
        }
    }

    static Node.Builder counterNode(Path data) {
        return Node.named("api")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Counter.class, Counter::new)
                .api(
                        0,
                        api -> api.expose(
                                        Counter.class,
                                        Counter.Add.class,
                                        Counter.Reset.class,
                                        Counter.Pad.class,
                                        Counter.Stall.class)
                                .allowOrigins("https://shop.example")
                                .exposeQueries(Counter.class, Counter.Get.class, Counter.Repeat.class));
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = counterNode(data).start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = new RawClient(node.apiAddress());
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @Test
    void one_connection_serves_successes_and_failures_in_turn() throws IOException {
        assertThat(client.send(post("Counter/a/Add", ADD_ONE)).read().summary()).isEqualTo("200 1");
        assertThat(client.send(post("Counter/a/Add", "{")).read().status()).isEqualTo(400);
        assertThat(client.send(post("Counter/a/Reset", "")).read().summary()).isEqualTo("204 ");
        assertThat(client.send(post("Counter/a/Get", "")).read().summary()).isEqualTo("200 0");
    }

    @Test
    void pipelined_requests_run_and_are_answered_in_order() throws IOException {
        String pair = post("Counter/pipe/Add", ADD_ONE) + "\r\n" + post("Counter/pipe/Unknown", "");

        client.send(pair.repeat(100));

        for (int total = 1; total <= 100; total++) {
            assertThat(client.read().summary()).isEqualTo("200 " + total);
            assertThat(client.read().status()).isEqualTo(404);
        }
    }

    @Test
    void a_client_that_closes_its_output_gets_all_responses() throws IOException {
        client.send(post("Counter/half/Add", ADD_ONE).repeat(2)).socket.shutdownOutput();

        assertThat(client.read().summary()).isEqualTo("200 1");
        assertThat(client.read().summary()).isEqualTo("200 2");
        assertThat(client.readToEnd()).isEmpty();
    }

    @Test
    void a_body_that_is_cut_short_is_not_handled() throws IOException {
        client.send(head("POST /entities/Counter/cut/Add", "Content-Length: 20") + ADD_ONE)
                .socket
                .shutdownOutput();

        assertThat(client.readToEnd()).isEmpty();
        assertThat(total("cut")).isZero();
    }

    @Test
    void a_client_that_expects_100_continue_gets_it_before_it_sends_the_body() throws IOException {
        client.send(head("POST /entities/Counter/expect/Add", "Content-Length: 8", "Expect: 100-continue"));

        assertThat(client.read().status()).isEqualTo(100);
        assertThat(client.send(ADD_ONE).read().summary()).isEqualTo("200 1");
    }

    @Test
    void a_chunked_body_is_assembled() throws IOException {
        client.send(head("POST /entities/Counter/chunks/Add", "Transfer-Encoding: chunked"))
                .send("3\r\n{\"b\r\n5;ext=1\r\ny\":7}\r\n0\r\nTrailer: x\r\n\r\n");

        assertThat(client.read().summary()).isEqualTo("200 7");
    }

    @Test
    void an_http_10_request_is_answered_and_its_connection_closed() throws IOException {
        client.send("POST /entities/Counter/old/Get HTTP/1.0\r\n\r\n");

        assertThat(client.read().summary()).isEqualTo("200 0");
        assertThat(client.readToEnd()).isEmpty();
    }

    @Test
    void an_http_10_watch_is_not_chunked() throws IOException {
        client.send("GET /entities/Counter/old/Get/watch HTTP/1.0\r\n\r\n");

        assertThat(client.readHead().headers()).doesNotContainKey("Transfer-Encoding");
        assertThat(client.readUntil("data: ")).isEqualTo("0");
    }

    @Test
    void the_response_to_head_has_no_body() throws IOException {
        client.send(head("HEAD /entities/Counter/head/Get", "Accept: */*"))
                .send(head("HEAD /entities/Counter/head/Get/watch", "Accept: */*"))
                .send(post("Counter/head/Get", ""));

        assertThat(client.readHead().status()).isEqualTo(405);
        assertThat(client.readHead().headers()).containsEntry("Content-Type", "text/event-stream");
        assertThat(client.read().summary()).isEqualTo("200 0");
    }

    @Test
    void unescaped_utf8_in_the_path_names_the_same_entity_as_in_java() throws IOException {
        client.send(post("Counter/Åà日本/Add", ADD_ONE)).read();

        assertThat(total("Åà日本")).isEqualTo(1);
    }

    @Test
    void the_host_of_an_absolute_target_replaces_the_host_header() throws IOException {
        client.send(head("POST http://localhost:1/entities/Counter/absolute/Get", "Accept: */*"))
                .send(head("POST http://shop.example/entities/Counter/absolute/Get", "Accept: */*"));

        assertThat(client.read().summary()).isEqualTo("200 0");
        assertThat(client.read().status()).isEqualTo(403);
    }

    @Test
    void the_longest_id_and_a_query_of_4_kib_fit_the_request_line_when_escaped() throws IOException {
        String query = "%7B%22times%22:1,%22text%22:%22" + "%78".repeat(4096) + "%22%7D";

        client.send(watch("Counter/" + "%C3%A9".repeat(512) + "/Repeat/watch?request=" + query));

        assertThat(client.readHead().status()).isEqualTo(200);
        assertThat(client.readUntil("data: ")).isEqualTo("\"0" + "x".repeat(4096) + "\"");
    }

    @Test
    void a_watch_sends_each_change() throws IOException {
        client.send(watch("Counter/watched/Get/watch"));
        assertThat(client.readUntil("data: ")).isEqualTo("0");

        node.entity(Counter.class, "watched")
                .ask(new Counter.Add(5))
                .toCompletableFuture()
                .join();

        assertThat(client.readUntil("data: ")).isEqualTo("5");
    }

    /** A copy for each client would exhaust the memory for unsent responses, and clients would be disconnected. */
    @Test
    void all_watchers_of_a_reply_share_one_encoded_event() {
        List<Recorder<ServerSentEvent>> watchers = Stream.of("*/*", "*/*", "application/problem+json")
                .map(accepted -> new ApiRequest(
                        "GET",
                        "/entities/Counter/shared/Repeat/watch",
                        "request=%7B%22text%22:%22x%22,%22times%22:3%7D",
                        ShopApi.caller("Accept", accepted),
                        new byte[0]))
                .map(request ->
                        ShopApi.send(node.apiHandler().orElseThrow(), request).join())
                .map(response -> Recorder.of(response.events().open(null), 2))
                .toList();

        await().atMost(ShopApi.PATIENCE)
                .until(() -> watchers.stream().allMatch(watcher -> watcher.elements.size() == 2));
        watchers.forEach(watcher -> watcher.subscription.cancel());

        ServerSentEvent first = watchers.get(0).elements.get(1);
        assertThat(first.data()).isEqualTo("\"0xxx\"");
        assertThat(watchers)
                .allSatisfy(watcher -> assertThat(watcher.elements.get(1)).isSameAs(first));
    }

    @Test
    void constructors_that_block_delay_no_other_call() throws Exception {
        List<RawClient> stalled = new ArrayList<>();
        try {
            for (int index = 0; index < 20; index++) {
                stalled.add(new RawClient(node.apiAddress()).send(post("Counter/stalled/Stall", "")));
            }
            assertThat(STALLED.tryAcquire(20, 30, TimeUnit.SECONDS)).isTrue();

            assertThat(client.send(post("Counter/other/Get", "")).read().summary())
                    .isEqualTo("200 0");
        } finally {
            UNSTALLED.complete(true);
            for (RawClient each : stalled) {
                each.close();
            }
        }
    }

    @Test
    void a_page_of_a_listed_origin_can_read_a_refusal_by_the_server() throws IOException {
        client.send(head("POST /entities/Counter/big/Add", "Content-Length: 5000000", "Origin: https://shop.example"));

        RawClient.Response response = client.read();

        assertThat(response.status()).isEqualTo(413);
        assertThat(response.headers()).containsEntry("Access-Control-Allow-Origin", "https://shop.example");
    }

    static Stream<String> malformedRequests() {
        String target = "POST /entities/Counter/bad/Get";
        String noChunks = "0\r\n\r\n";
        return Stream.of(
                "nonsense\r\n\r\n",
                "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
                target + " HTTP/1.1\r\n\r\n",
                target + " HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n" + noChunks,
                head(target, "Host: localhost"),
                head(target + "#part", "Accept: */*"),
                head(target + "\u0001", "Accept: */*"),
                head("CONNECT localhost:1", "Accept: */*"),
                head(target, "Content-Length: 5", "Transfer-Encoding: chunked") + noChunks,
                head(target, "Content-Length: 0", "Content-Length: 2") + "{}",
                head(target, "Content-Length: -1"),
                head(target, "Content-Length: +2") + "{}",
                head(target, "Content-Length: 99999999999999999999"),
                head(target, "Content-Length : 2") + "{}",
                head(target, "No colon"),
                head(target, "Transfer-Encoding: gzip, chunked") + noChunks,
                head(target, "Transfer-Encoding: identity"),
                head(target, "Transfer-Encoding: chunked", "Transfer-Encoding: chunked") + noChunks,
                head(target, "Transfer-Encoding: chunked") + "zz\r\n",
                head(target, "Transfer-Encoding: chunked") + "2\n{}\r\n" + noChunks,
                head(target, "Transfer-Encoding: chunked") + "2\r\n{}extra\r\n" + noChunks,
                head(target, "Transfer-Encoding: chunked") + "100000002\r\n{}\r\n" + noChunks,
                head(target, "Transfer-Encoding: chunked") + "2;a=\"\r\n{}\r\n" + noChunks,
                head("GET /openapi.json", "Sec-WebSocket-Key1: 1", "Sec-WebSocket-Key2: 2"));
    }

    @ParameterizedTest
    @MethodSource("malformedRequests")
    void a_malformed_request_gets_a_problem_and_nothing_after_it_runs(String request) throws IOException {
        client.send(request + post("Counter/smuggled/Add", ADD_ONE));

        assertRefusedAndClosed(400);
        assertThat(total("smuggled")).isZero();
    }

    @Test
    void an_announced_body_that_is_too_large_is_refused_before_it_is_sent() throws IOException {
        client.send(head("POST /entities/Counter/big/Add", "Content-Length: 5000000000", "Expect: 100-continue"));

        assertRefusedAndClosed(413);
    }

    @Test
    void a_client_that_sends_a_whole_oversized_body_can_still_read_the_refusal() throws IOException {
        client.send(post("Counter/big/Add", " ".repeat(8 << 20)));

        assertRefusedAndClosed(413);
    }

    @Test
    void a_chunked_body_is_refused_when_it_passes_the_limit() throws IOException {
        client.send(head("POST /entities/Counter/big/Add", "Transfer-Encoding: chunked"))
                .send("200000\r\n" + " ".repeat((1 << 20) + 1));

        assertRefusedAndClosed(413);
    }

    @Test
    void a_body_of_exactly_the_limit_is_accepted() throws IOException {
        client.send(post("Counter/limit/Add", " ".repeat((1 << 20) - ADD_ONE.length()) + ADD_ONE));

        assertThat(client.read().summary()).isEqualTo("200 1");
    }

    @Test
    void an_endless_request_line_is_refused() throws IOException {
        client.send("GET /" + "x".repeat(20_000));

        assertRefusedAndClosed(431);
    }

    @Test
    void endless_headers_are_refused() throws IOException {
        client.send("GET / HTTP/1.1\r\n" + "Name: value\r\n".repeat(2000));

        assertRefusedAndClosed(431);
    }

    private void assertRefusedAndClosed(int status) throws IOException {
        RawClient.Response response = client.read();
        assertThat(response.status()).isEqualTo(status);
        assertThat(response.headers())
                .containsEntry("Content-Type", "application/problem+json")
                .containsEntry("Connection", "close");
        assertThat(response.body()).contains("\"outcome\":\"not-applied\"");
        assertThat(client.readToEnd()).isEmpty();
    }

    private static long total(String id) {
        return node.entity(Counter.class, id)
                .ask(new Counter.Get())
                .toCompletableFuture()
                .join();
    }
}
