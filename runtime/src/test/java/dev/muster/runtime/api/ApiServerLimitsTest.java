package dev.muster.runtime.api;

import static dev.muster.runtime.api.RawClient.head;
import static dev.muster.runtime.api.RawClient.post;
import static dev.muster.runtime.api.RawClient.watch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.api.ApiServerTest.Counter;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server's limits, timeouts, start and shutdown. Each test starts a node with settings of its own. */
@Tag("slow")
@Tag("real-time")
class ApiServerLimitsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String GET = post("Counter/a/Get", "");
    private static final String WATCH = watch("Counter/a/Get/watch");
    private static final String PLAIN_WATCH = head("GET /entities/Counter/a/Get/watch", "Accept: */*");
    private static final String LARGE_REPLY = post("Counter/a/Repeat", "{\"text\":\"x\",\"times\":200000}");
    private static final String LARGE_WATCH =
            watch("Counter/a/Repeat/watch?request=%7B%22text%22:%22x%22,%22times%22:200000%7D");

    private final List<RawClient> clients = new ArrayList<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final CompletableFuture<String> opened = new CompletableFuture<>();

    @TempDir
    private Path data;

    private Node node;

    public static final class Gate extends Entity<Gate> {
        public record Pass() implements Request<Gate, String> {}

        public record Open(String text) implements Request<Gate, Void> {}

        Gate(AtomicInteger waiting, CompletableFuture<String> opened) {
            Waiting<String> callers = new Waiting<>();
            on(Open.class, open -> {
                callers.replyAll(open.text());
                return done();
            });
            on(Pass.class, pass -> {
                waiting.incrementAndGet();
                pipe(opened, Open::new);
                return replyLater(callers);
            });
        }
    }

    @AfterEach
    void stop() throws IOException {
        opened.complete("open");
        for (RawClient client : clients) {
            client.close();
        }
        if (node != null) {
            node.close();
        }
    }

    @Test
    void thousands_of_waiting_requests_hold_no_threads() throws IOException {
        node = builder().start();
        connect().send(GET).read();
        clients.remove(0).close();
        int threadsBefore = ManagementFactory.getThreadMXBean().getThreadCount();

        for (int index = 0; index < 2000; index++) {
            connect().send(post("Gate/" + index + "/Pass", "", "Muster-Timeout-Ms: 120000"));
        }
        await().atMost(PATIENCE).until(() -> waiting.get() == 2000);

        // The node's own pools start their threads lazily.
        assertThat(ManagementFactory.getThreadMXBean().getThreadCount()).isLessThan(threadsBefore + 50);
        opened.complete("open");
        for (RawClient client : clients) {
            assertThat(client.read().summary()).isEqualTo("200 \"open\"");
        }
    }

    @Test
    void a_connection_beyond_the_limit_is_refused_until_another_closes() throws IOException {
        node = builder().settings(Map.of("muster.api.max-connections", 1)).start();
        RawClient first = connect();
        first.send(GET).read();

        assertThat(statusOf(GET)).isEqualTo(429);
        first.close();

        awaitStatus(GET, 200);
    }

    @Test
    void a_watch_beyond_the_limit_is_refused_until_another_disconnects() throws IOException {
        node = builder().settings(Map.of("muster.api.max-watches", 1)).start();
        RawClient first = connect();
        first.send(WATCH).readUntil("data: ");

        assertThat(statusOf(PLAIN_WATCH)).isEqualTo(429);
        RawClient.Response forBrowser = connect().send(WATCH).read();
        assertThat(forBrowser.status()).isEqualTo(200);
        assertThat(forBrowser.body()).contains("\"status\":429", "\nretry: ");
        first.close();

        awaitStatus(PLAIN_WATCH, 200);
    }

    @ParameterizedTest(name = "reset: {0}")
    @ValueSource(booleans = {true, false})
    void a_call_whose_client_has_gone_gives_up_its_place(boolean isReset) throws IOException {
        node = builder().settings(Map.of("muster.api.max-requests", 1)).start();
        RawClient waiter = connect().send(post("Gate/a/Pass", "", "Muster-Timeout-Ms: 300000"));
        await().atMost(PATIENCE).until(() -> waiting.get() == 1);
        assertThat(statusOf(GET)).isEqualTo(429);

        waiter.socket.setSoLinger(isReset, 0);
        waiter.close();

        awaitStatus(GET, 200);
    }

    @Test
    void a_browser_is_instructed_to_retry_while_the_node_is_held_in_its_start() throws IOException {
        int port = findFreePort();
        int seedPort = findFreePort();
        String seed = "127.0.0.1:" + seedPort;
        CompletableFuture<Node> started = CompletableFuture.supplyAsync(
                builder().seeds(seed).joinTimeout(Duration.ofMinutes(2)).api(port, api -> {})::start);
        URI address = URI.create("http://127.0.0.1:" + port);
        try (RawClient browser =
                await().atMost(PATIENCE).ignoreExceptions().until(() -> new RawClient(address), any -> true)) {
            RawClient.Response refusal = browser.send(WATCH).read();

            assertThat(refusal.status()).isEqualTo(200);
            assertThat(refusal.headers()).containsEntry("Content-Type", "text/event-stream");
            assertThat(refusal.body()).contains("This node is starting", "\nretry: ");
            assertThat(browser.send(PLAIN_WATCH).read().status()).isEqualTo(503);
        } finally {
            node = builder().port(seedPort).seeds(seed).start();
            started.join().close();
        }
    }

    @Test
    void refusals_by_the_server_are_counted_once() throws IOException {
        node = builder().settings(Map.of("muster.api.max-watches", 1)).start();
        connect().send(WATCH).readUntil("data: ");

        assertThat(statusOf(PLAIN_WATCH)).isEqualTo(429);
        assertThat(statusOf("GET /openapi.json HTTP/1.1\r\n\r\n")).isEqualTo(400);

        assertThat(ApiMetrics.of(node.apiHandler().orElseThrow()).callsByResult())
                .containsAllEntriesOf(Map.of("ok", 1L, "overloaded", 1L, "invalid_request", 1L));
    }

    @Test
    void stalled_uploads_use_bounded_memory_and_do_not_lock_out_small_requests() throws IOException {
        node = builder().settings(Map.of("muster.memory-budget", "2 MiB")).start();
        String large = post("Counter/a/Get", " ".repeat(65_000) + "{}");

        for (int index = 0; index < 40; index++) {
            connect().send(large.substring(0, large.length() - 1));
        }

        awaitStatus(large, 429);
        assertThat(statusOf(post("Counter/a/Add", "{\"by\":1}"))).isEqualTo(200);
        for (RawClient client : clients) {
            client.close();
        }
        awaitStatus(large, 200);
        await().atMost(PATIENCE).until(() -> budget().usedBytes(MemoryUse.BODIES) == 0);
    }

    @Test
    void clients_that_do_not_read_are_disconnected_to_make_room_for_one_that_does() throws IOException {
        node = builder().settings(Map.of("muster.memory-budget", "2 MiB")).start();
        String huge = post("Counter/a/Repeat", "{\"text\":\"x\",\"times\":8000000}");

        connect().send(huge);
        connect().send(huge);

        await().atMost(PATIENCE).until(() -> budget().refusals(MemoryUse.UNSENT_REPLIES) > 0);
        // Another operation, because the node now expects the replies of the first to be huge.
        assertThat(statusOf(post("Counter/a/Pad", "{\"length\":200000}"))).isEqualTo(200);
        for (RawClient client : clients) {
            client.close();
        }
        await().atMost(PATIENCE).until(() -> budget().usedBytes(MemoryUse.UNSENT_REPLIES) == 0);
    }

    @Test
    void a_request_that_stalls_in_its_head_or_its_body_gets_408() throws IOException {
        node = builder()
                .settings(Map.of("muster.api.transfer-timeout", "200ms"))
                .start();

        assertThat(statusOf("POST /enti")).isEqualTo(408);
        assertThat(statusOf(head("POST /entities/Counter/a/Add", "Content-Length: 8") + "{"))
                .isEqualTo(408);
    }

    @Test
    void the_idle_timeout_closes_idle_connections_but_not_waiting_requests_or_watches() throws IOException {
        node = builder()
                .settings(Map.of("muster.api.idle-timeout", "500ms"))
                .settings(Map.of("muster.api.transfer-timeout", "500ms"))
                .start();
        RawClient waiter = connect().send(post("Gate/a/Pass", "", "Muster-Timeout-Ms: 60000"));
        RawClient watcher = connect().send(WATCH);

        assertThat(connect().readToEnd()).isEmpty();
        assertThat(watcher.readUntil(": ")).isEqualTo("keep-alive");
        assertThat(watcher.readUntil(": ")).isEqualTo("keep-alive");
        opened.complete("open");
        assertThat(waiter.read().status()).isEqualTo(200);
    }

    @Test
    void a_client_that_does_not_read_is_disconnected_without_its_backlog_being_handled() throws IOException {
        node = builder()
                .settings(Map.of("muster.api.transfer-timeout", "500ms"))
                .settings(Map.of("muster.api.max-connections", 1))
                .start();
        RawClient stalled = connect();
        stalled.send(GET).read();

        stalled.send((LARGE_REPLY + post("Counter/b/Add", "{\"by\":1}")).repeat(150));

        awaitStatus(GET, 200);
        assertThat(add("b", 0)).isBetween(1L, 100L);
    }

    @Test
    void a_watcher_that_falls_behind_skips_to_the_newest_reply() throws IOException {
        node = builder().start();
        RawClient watcher = connect().send(LARGE_WATCH);
        watcher.readUntil("data: ");

        for (int index = 0; index < 200; index++) {
            add("a", 1);
        }

        int events = 1;
        while (!watcher.readUntil("data: ").startsWith("\"200x")) {
            events++;
        }
        assertThat(events).isLessThan(100);
    }

    @Test
    void a_shutdown_delivers_responses_in_progress_and_closes_everything_else() throws IOException {
        node = builder().start();
        URI address = node.apiAddress();
        RawClient idle = connect();
        idle.send(GET).read();
        RawClient watcher = connect().send(WATCH);
        watcher.readUntil("data: ");
        RawClient waiter = connect().send(post("Gate/a/Pass", "", "Muster-Timeout-Ms: 60000"));
        await().atMost(PATIENCE).until(() -> waiting.get() == 1);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(node::close);

        assertThat(idle.readToEnd())
                .as("what a pool would take for the next response")
                .isEmpty();
        idle.close();
        assertThat(watcher.readToEnd()).endsWith("0\r\n\r\n");
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThatThrownBy(() -> new RawClient(address).close()).isInstanceOf(ConnectException.class));
        opened.complete("open");
        RawClient.Response last = waiter.read();
        assertThat(last.summary()).isEqualTo("200 \"open\"");
        assertThat(last.headers()).containsEntry("Connection", "close");
        closed.join();
    }

    @Test
    void a_port_in_use_fails_the_start() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(builder().api(taken.getLocalPort(), api -> {})::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("port " + taken.getLocalPort())
                    .hasMessageContaining("muster.api.port");
        }
    }

    @Test
    void the_web_port_cannot_be_the_api_port() throws IOException {
        int port = findFreePort();

        assertThatThrownBy(builder().web(port).api(port, api -> {})::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("also muster.web-port");
    }

    @Test
    void the_cluster_port_cannot_be_the_api_port() throws IOException {
        int port = findFreePort();

        assertThatThrownBy(builder().port(port).api(port, api -> {})::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("also the port for cluster traffic");
    }

    @Test
    void a_node_without_an_api_port_has_no_address_and_no_server_threads() {
        node = builder().api(-1, api -> {}).start();

        assertThatThrownBy(node::apiAddress).hasMessageContaining("muster.api.port");
        await().atMost(PATIENCE)
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("muster-api-io")));
    }

    private Node.Builder builder() {
        return ApiServerTest.counterNode(data)
                .entity(Gate.class, () -> new Gate(waiting, opened))
                .api(api -> api.expose(Gate.class, Gate.Pass.class));
    }

    private MemoryBudget budget() {
        return MemoryBudget.of(node.system());
    }

    private RawClient connect() throws IOException {
        RawClient client = new RawClient(node.apiAddress());
        clients.add(client);
        return client;
    }

    private int statusOf(String request) throws IOException {
        try (RawClient client = new RawClient(node.apiAddress())) {
            return client.send(request).read().status();
        }
    }

    private void awaitStatus(String request, int status) {
        await().atMost(PATIENCE).until(() -> statusOf(request) == status);
    }

    private long add(String id, long by) {
        return node.entity(Counter.class, id)
                .ask(new Counter.Add(by))
                .toCompletableFuture()
                .join();
    }

    private static int findFreePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
