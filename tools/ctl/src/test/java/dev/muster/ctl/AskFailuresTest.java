package dev.muster.ctl;

import static dev.muster.ctl.AskCommandTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.muster.entityapi.json.ProblemType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the retries and exit codes of {@code ask} against a server that gives scripted responses. */
@Tag("real-time")
@Tag("extended")
class AskFailuresTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final HttpHandler DISCONNECT = exchange -> exchange.close();
    private static final HttpHandler REPLY = respond(200, "application/json", "7");

    private final List<Headers> received = new CopyOnWriteArrayList<>();
    private HttpServer server;

    @AfterEach
    void stop() {
        if (server != null) {
            server.stop(0);
        }
    }

    @Test
    void a_refused_connection_exits_with_3() throws IOException {
        try (Socket notListening = new Socket()) {
            notListening.bind(ANY_PORT);

            assertFails(ask("127.0.0.1:" + notListening.getLocalPort(), "--key", "k"), 3, "cannot connect");
        }
    }

    @Test
    void a_request_without_a_key_is_not_sent_again_after_a_lost_response() throws IOException {
        assertFails(ask(serve(DISCONNECT, REPLY)), 6, "outcome unknown");
        assertThat(received).hasSize(1);
    }

    @Test
    void a_request_with_a_key_is_retried_with_the_time_of_its_first_attempt() throws IOException {
        CtlRun run = ask(serve(DISCONNECT, problem(ProblemType.TIMEOUT), REPLY), "--key", "k");

        assertThat(run.json().asInt()).isEqualTo(7);
        assertThat(sent("Idempotency-Key")).containsExactly("k", "k", "k");
        assertThat(sent("Idempotency-First-Tried").get(1))
                .isNotNull()
                .isEqualTo(sent("Idempotency-First-Tried").get(2));
    }

    @Test
    void a_retry_keeps_the_time_that_the_caller_has_stated() throws IOException {
        ask(serve(DISCONNECT, REPLY), "--key", "k", "--first-tried", "2020-01-31T10:30:00+01:00");

        assertThat(sent("Idempotency-First-Tried")).containsExactly("2020-01-31T09:30:00Z", "2020-01-31T09:30:00Z");
    }

    @Test
    void the_time_in_a_uuid_is_not_that_of_the_first_attempt() throws IOException {
        Instant start = Instant.now().minusMillis(1);

        ask(serve(DISCONNECT, REPLY), "--key", "017f22e2-79b0-7cc3-98c4-dc0c0c07398f");

        assertThat(Instant.parse(sent("Idempotency-First-Tried").get(1))).isAfter(start);
    }

    @Test
    void a_refusal_after_a_lost_response_leaves_the_outcome_unknown() throws IOException {
        assertFails(ask(serve(DISCONNECT, problem(ProblemType.FORBIDDEN)), "--key", "k"), 6, "--first-tried");
    }

    @Test
    void a_rejection_after_a_lost_response_is_final() throws IOException {
        assertFails(ask(serve(DISCONNECT, problem(ProblemType.REJECTED)), "--key", "k"), 1, "rejected");
    }

    @Test
    void exits_with_6_for_exactly_the_problems_whose_outcome_is_unknown() throws IOException {
        String url = serve(
                Stream.of(ProblemType.values()).map(AskFailuresTest::problem).toArray(HttpHandler[]::new));

        for (ProblemType type : ProblemType.values()) {
            assertThat(ask(url).code())
                    .as(type.name())
                    .isIn(type.isOutcomeUnknown() ? List.of(6) : List.of(1, 2, 3, 4));
        }
    }

    @Test
    void a_page_from_a_proxy_leaves_the_outcome_unknown() throws IOException {
        String url = serve(respond(502, "text/html", "<p>Bad gateway"), respond(200, "text/html", "<p>Log in"));

        assertFails(ask(url), 6, "HTTP 502");
        assertFails(ask(url), 6, "HTTP 200");
    }

    @Test
    void a_proxy_status_that_can_follow_a_forwarded_request_leaves_the_outcome_unknown() throws IOException {
        String url = serve(
                respond(303, "text/html", "<p>See other"),
                respond(408, "text/plain", "stream timeout"),
                respond(410, "text/html", "<p>Gone"));

        assertFails(ask(url), 6, "HTTP 303");
        assertFails(ask(url), 6, "HTTP 408");
        assertFails(ask(url), 6, "HTTP 410");
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 302, 400, 401, 404, 429})
    void the_json_of_a_proxy_leaves_the_outcome_unknown(int status) throws IOException {
        assertFails(ask(serve(respond(status, "application/json", "{\"detail\":\"sorry\"}"))), 6, "HTTP " + status);
    }

    @Test
    void a_reply_is_recognized_after_a_gateway_has_removed_the_mark() throws IOException {
        String url = serve(exchange -> {
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
            respond(200, "application/json", "{}").handle(exchange);
        });

        assertThat(ask(url).code()).isZero();
    }

    @Test
    void a_truncated_reply_is_not_printed() throws IOException {
        String url = serve(exchange -> {
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, 3);
            exchange.getResponseBody().write('1');
            exchange.getResponseBody().flush();
            throw new IOException("makes the server close the connection");
        });

        assertFails(ask(url), 6, "outcome unknown");
    }

    @Test
    void sends_the_given_headers_and_never_the_operators_token(@TempDir Path directory) throws IOException {
        String token = Files.writeString(directory.resolve("token"), "operator").toString();
        Map<String, String> environment = Map.of("MUSTERCTL_TOKEN_FILE", token, "MUSTER_WEB_TOKEN_FILE", token);

        CtlRun run = CtlRun.in(
                environment,
                "ask",
                "Till",
                "a",
                "Add",
                "-H",
                "X-Tenant: a, b",
                "--api-url",
                serve(problem(ProblemType.UNAUTHENTICATED)));

        assertFails(run, 4, "unauthenticated");
        assertThat(sent("X-Tenant")).containsExactly("a, b");
        assertThat(sent("Authorization")).containsOnlyNulls();
    }

    @Test
    @Tag("slow")
    void a_server_that_never_responds_leaves_the_outcome_unknown() throws IOException {
        assertFails(ask(serve(exchange -> {}), "--key", "k", "--timeout", "1s"), 6, "timed out");
    }

    @Test
    @Tag("slow")
    void sends_a_request_over_tls_only_if_the_certificate_is_trusted(@TempDir Path directory) throws Exception {
        KeyStore keys = createKeyStore(directory.resolve("keys.p12"));
        String pem = "-----BEGIN CERTIFICATE-----\n"
                + Base64.getMimeEncoder()
                        .encodeToString(keys.getCertificate("api").getEncoded()) + "\n-----END CERTIFICATE-----\n";
        Path caFile = Files.writeString(directory.resolve("ca.pem"), pem);
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(keys, "changeit".toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        HttpsServer https = HttpsServer.create(ANY_PORT, 0);
        https.setHttpsConfigurator(new HttpsConfigurator(context));
        String url = "https://" + start(https, REPLY);

        assertFails(ask(url), 3, "cannot connect");
        assertThat(ask(url, "--ca-file", caFile.toString()).json().asInt()).isEqualTo(7);
        assertThat(received).hasSize(1);
    }

    private static KeyStore createKeyStore(Path file) throws Exception {
        ProcessBuilder keytool = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-keystore", file.toString());
        keytool.command()
                .addAll(List.of(
                        "-genkeypair -alias api -keyalg EC -dname CN=api -ext san=ip:127.0.0.1 -storepass changeit"
                                .split(" ", -1)));
        assertThat(keytool.start().waitFor()).isZero();
        return KeyStore.getInstance(file.toFile(), "changeit".toCharArray());
    }

    private String serve(HttpHandler... script) throws IOException {
        return start(HttpServer.create(ANY_PORT, 0), script);
    }

    private String start(HttpServer created, HttpHandler... script) {
        server = created;
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            received.add(exchange.getRequestHeaders());
            script[received.size() - 1].handle(exchange);
        });
        server.start();
        return "127.0.0.1:" + server.getAddress().getPort();
    }

    private List<String> sent(String header) {
        return received.stream().map(headers -> headers.getFirst(header)).toList();
    }

    private static HttpHandler problem(ProblemType type) {
        return respond(
                type.status(),
                "application/problem+json",
                "{\"type\":\"" + type.uri() + "\",\"detail\":\"scripted\",\"outcome\":\"" + type.outcome() + "\"}");
    }

    private static HttpHandler respond(int status, String contentType, String body) {
        return exchange -> {
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", contentType);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
            exchange.close();
        };
    }

    private static CtlRun ask(String url, String... options) {
        return CtlRun.in(
                Map.of(),
                Stream.concat(Stream.of("ask", "Till", "a", "Add", "--api-url", url), Stream.of(options))
                        .toArray(String[]::new));
    }
}
