package dev.muster.spring.sse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.spring.sse.Scoreboard.Endpoints;
import dev.muster.spring.sse.Scoreboard.Match;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Reads event streams through sockets from a cluster of two nodes, one on each web stack, behind Spring Security. */
@Tag("slow")
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("real-time")
class ServerSentEventsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String LOGIN =
            "Authorization: Basic " + Base64.getEncoder().encodeToString("user:pw".getBytes(UTF_8));

    enum Stack {
        SERVLET,
        REACTIVE
    }

    private final Map<Stack, ConfigurableApplicationContext> contexts = new EnumMap<>(Stack.class);
    private final List<Socket> sockets = new ArrayList<>();

    @BeforeAll
    void start(@TempDir Path data) throws IOException {
        int seedPort;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            seedPort = free.getLocalPort();
        }
        for (Stack stack : Stack.values()) {
            contexts.put(
                    stack,
                    new SpringApplicationBuilder(Scoreboard.class)
                            .properties(
                                    "server.address=127.0.0.1",
                                    "server.tomcat.connection-timeout=10s",
                                    "server.tomcat.threads.max=10",
                                    "server.tomcat.background-processor-delay=1s",
                                    // The Spring guide recommends this for WebFlux. 200 is the default.
                                    "server.tomcat.processor-cache=" + (stack == Stack.REACTIVE ? 0 : 200),
                                    "shop.secured=true",
                                    "spring.security.user.password=" + Scoreboard.PASSWORDS.encode("pw"),
                                    "spring.main.web-application-type=" + stack,
                                    "spring.lifecycle.timeout-per-shutdown-phase=2m",
                                    "spring.mvc.async.request-timeout=2s",
                                    "spring.muster.sse.keep-alive=200ms",
                                    "spring.muster.topics.enabled=true",
                                    "muster.host=127.0.0.1",
                                    "muster.port=" + (contexts.isEmpty() ? seedPort : 0),
                                    "muster.seeds=127.0.0.1:" + seedPort)
                            .run("--muster.data=" + data));
        }
    }

    @AfterEach
    void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    @AfterAll
    void stop() {
        contexts.values().forEach(ConfigurableApplicationContext::close);
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_sends_the_current_reply_and_then_changes(Stack stack) throws IOException {
        Client client = get(stack, "/goals/watch" + stack);
        assertThat(client.head)
                .contains(" 200", "Content-Type: text/event-stream", "no-store", "X-Content-Type-Options: nosniff");
        assertThat(client.next("data")).isEqualTo("0");

        score(stack, "watch" + stack, "Ada");

        assertThat(client.next("data")).isEqualTo("1");
    }

    @ParameterizedTest
    @EnumSource
    void the_last_event_id_resumes_on_the_other_node(Stack stack) throws IOException {
        String id = "resume" + stack;
        Client first = get(stack, "/events/" + id);
        assertThat(first.next("event")).isEqualTo("started");
        score(stack, id, "Ada");
        String position = first.next("id");
        first.socket.close();
        score(stack, id, "Zoë");

        Stack other = stack == Stack.SERVLET ? Stack.REACTIVE : Stack.SERVLET;
        Client second = get(other, "/events/" + id, "Last-Event-ID: " + position);

        assertThat(second.next("data")).contains("Zoë");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_without_a_session_or_a_declaration_is_refused_with_the_remedy(Stack stack) throws IOException {
        Client client = get(stack, "/checked/" + stack);

        assertThat(client.head).contains(" 500");
        assertThat(endpoints(stack).failures.remove(0)).hasMessageContaining("withAccessCheck(...)");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_lasts_until_its_check_refuses(Stack stack) throws IOException {
        endpoints(stack).tokens.add("valid");
        Client client = get(stack, "/guarded/valid");
        assertThat(client.next("data")).isEqualTo("0");

        endpoints(stack).tokens.clear();

        assertThat(client.next("event")).isEqualTo("renew");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_does_not_open_if_its_check_refuses(Stack stack) throws IOException {
        Client client = get(stack, "/guarded/unknown");

        assertThat(client.head).contains(" 403");
        assertThat(endpoints(stack).failures.remove(0)).hasMessageContaining("access check");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_lasts_until_its_session_is_invalidated(Stack stack) throws IOException {
        assertStreamLastsUntil(stack, "invalidate");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_lasts_until_its_session_has_another_id(Stack stack) throws IOException {
        assertStreamLastsUntil(stack, "rotate");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_lasts_until_its_session_has_another_user(Stack stack) throws IOException {
        assertStreamLastsUntil(stack, "bob");
    }

    @ParameterizedTest
    @EnumSource
    void a_session_expires_despite_its_stream(Stack stack) throws IOException {
        List<String> cookie = assertStreamLastsUntil(stack, "expire");

        assertThat(new Client(stack, "GET /checked/session", cookie).head).containsAnyOf("HTTP/1.1 401", "/login");
    }

    @ParameterizedTest
    @EnumSource
    void a_topic_sends_its_messages(Stack stack) throws IOException {
        Client client = get(stack, "/topics/news" + stack);
        assertThat(client.next("event")).isEqualTo("started");

        // A rebalance may move the topic, and then the client gets a gap instead of the message.
        String data;
        do {
            node(stack)
                    .topic("news" + stack, String.class)
                    .publish("kickoff")
                    .toCompletableFuture()
                    .join();
            data = client.next("data");
        } while (data.equals("{}") || data.contains("OWNER_CHANGED"));

        assertThat(data).isEqualTo("\"kickoff\"");
    }

    @ParameterizedTest
    @EnumSource
    void a_failed_watch_sends_a_final_event_and_ends(Stack stack) throws IOException {
        assertThat(get(stack, "/writes/1").readToEnd()).contains("event: failed");
    }

    @ParameterizedTest
    @EnumSource
    void events_can_be_the_body_of_an_asynchronous_response_entity(Stack stack) throws IOException {
        String id = "entity" + stack;
        score(stack, id, "Ada");

        Client client = get(stack, "/started/" + id);

        assertThat(client.head).contains("X-Match: " + id);
        assertThat(client.next("data")).isEqualTo("1");
        assertThat(get(stack, "/started/never").head).contains(" 404");
    }

    @ParameterizedTest
    @EnumSource
    void a_stream_needs_a_login(Stack stack) throws IOException {
        assertThat(new Client(stack, "GET /goals/1", List.of()).head)
                .containsAnyOf("HTTP/1.1 401", "/login")
                .doesNotContain("text/event-stream");
    }

    @ParameterizedTest
    @EnumSource
    void a_head_request_ends_after_the_headers(Stack stack) throws IOException {
        Client client = new Client(stack, "HEAD /goals/1", List.of(LOGIN));

        assertThat(client.head).contains(" 200", "text/event-stream");
        assertThat(client.readToEnd()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void comments_keep_an_idle_stream_open_beyond_the_async_timeout(Stack stack) throws IOException {
        Client client = get(stack, "/goals/idle" + stack);
        assertThat(client.next("data")).isEqualTo("0");

        for (int comments = 0; comments < 18; comments++) {
            client.next("");
        }
        score(stack, "idle" + stack, "Ada");

        assertThat(client.next("data")).isEqualTo("1");
    }

    @ParameterizedTest
    @EnumSource
    void more_clients_than_server_threads_get_an_update(Stack stack) throws IOException {
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < 15; i++) {
            Client client = get(stack, "/goals/many" + stack);
            assertThat(client.next("data")).isEqualTo("0");
            clients.add(client);
        }

        score(stack, "many" + stack, "Ada");

        for (Client client : clients) {
            assertThat(client.next("data")).isEqualTo("1");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_disconnect_cancels_the_subscription(Stack stack) throws IOException {
        Client client = get(stack, "/tracked/leaves");
        client.next("data");

        client.socket.close();

        await().atMost(PATIENCE).until(() -> endpoints(stack).canceled.contains("leaves"));
    }

    @ParameterizedTest
    @EnumSource
    void clients_that_leave_do_not_disconnect_new_clients(Stack stack) throws IOException {
        String id = "churn" + stack;
        for (int i = 0; i < 200; i++) {
            Client client = get(stack, "/events/" + id);
            assertThat(client.next("event")).isEqualTo("started");
            client.socket.close();
            // Writing this event to the closed connection fails while the next client connects.
            score(stack, id, "Ada");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_stalled_client_delays_no_other_and_is_disconnected(Stack stack) throws IOException {
        String id = "stall" + stack;
        Client stalled = get(stack, "/tracked/" + id);
        stalled.next("data");
        Client healthy = get(stack, "/events/" + id);
        healthy.next("data");

        for (int i = 0; i < 60; i++) {
            String player = i + "x".repeat(100_000);
            score(stack, id, player);
            assertThat(healthy.next("data").contains(player)).isTrue();
        }

        await().atMost(PATIENCE).until(() -> endpoints(stack).canceled.contains(id));
        assertThat(stalled.readToEnd().contains("59x")).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    @Order(Integer.MAX_VALUE - 1)
    void clients_that_leave_do_not_reach_the_exception_handlers(Stack stack) {
        assertThat(endpoints(stack).failures).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Order(Integer.MAX_VALUE)
    void an_open_stream_does_not_hold_up_a_graceful_shutdown(Stack stack) throws IOException {
        Client client = get(stack, "/goals/shutdown");
        client.next("data");

        assertThat(CompletableFuture.runAsync(contexts.get(stack)::close)).succeedsWithin(PATIENCE);

        assertThat(client.readToEnd()).doesNotContain("failed");
    }

    /** Returns the session's cookie header. */
    private List<String> assertStreamLastsUntil(Stack stack, String change) throws IOException {
        List<String> cookie = get(stack, "/" + stack + "/ann")
                .head
                .lines()
                .filter(line -> line.startsWith("Set-Cookie:"))
                .map(line -> line.substring("Set-".length(), line.indexOf(';')))
                .toList();
        Client client = new Client(stack, "GET /checked/session", cookie);
        // Several checks pass between these keep-alive comments.
        for (int comments = 0; comments < 3; comments++) {
            client.next("");
        }

        assertThat(new Client(stack, "GET /" + stack + "/" + change, cookie).head)
                .contains(" 200");

        assertThat(client.next("event")).isEqualTo("renew");
        return cookie;
    }

    private Node node(Stack stack) {
        return contexts.get(stack).getBean(Node.class);
    }

    private Endpoints endpoints(Stack stack) {
        return contexts.get(stack).getBean(Endpoints.class);
    }

    private void score(Stack stack, String id, String player) {
        node(stack).entity(Match.class, id).await(new Match.Score(player));
    }

    private Client get(Stack stack, String path, String... headers) throws IOException {
        List<String> all = new ArrayList<>(List.of(headers));
        all.add(LOGIN);
        return new Client(stack, "GET " + path, all);
    }

    /** Reads only when it is asked to. It uses HTTP/1.0, so that the response is not chunked. */
    private final class Client {
        final Socket socket = new Socket();
        final String head;
        private final BufferedReader in;

        Client(Stack stack, String request, List<String> headers) throws IOException {
            sockets.add(socket);
            int port = contexts.get(stack).getEnvironment().getRequiredProperty("local.server.port", Integer.class);
            socket.setReceiveBufferSize(64 * 1024);
            socket.setSoTimeout((int) PATIENCE.toMillis());
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            StringBuilder text = new StringBuilder(request + " HTTP/1.0\r\nAccept: text/event-stream\r\n");
            headers.forEach(header -> text.append(header).append("\r\n"));
            socket.getOutputStream().write((text + "\r\n").getBytes(UTF_8));
            in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            head = String.join(
                    "\n", in.lines().takeWhile(line -> !line.isEmpty()).toList());
        }

        /** Returns the value of the next line with this field name. A comment has the empty name. */
        String next(String field) throws IOException {
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            for (String line = in.readLine(); line != null && System.nanoTime() - deadline < 0; line = in.readLine()) {
                if (line.startsWith(field + ":")) {
                    return line.substring(field.length() + 1).strip();
                }
            }
            throw new AssertionError("the stream has no further field [" + field + "]; its head was " + head);
        }

        String readToEnd() {
            return String.join("\n", in.lines().toList());
        }
    }
}
