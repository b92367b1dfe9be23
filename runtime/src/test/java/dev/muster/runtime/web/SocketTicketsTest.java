package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.Overloaded;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks for streams as a page behind a balancer does, whose requests and socket reach different nodes. */
@Tag("extended")
class SocketTicketsTest {
    private static final String OFFER = "text/event-stream; muster-socket=1";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static Node first;
    private static Node second;

    @BeforeAll
    static void start() {
        first = builder().start();
        second = builder().seeds(first.self().node().address()).start();
    }

    private static Node.Builder builder() {
        return Node.named("tickets")
                .port(0)
                .settings(Map.of("muster.web-sockets", "streams", "muster.web-port", 0))
                .web((node, routes) -> routes.withPublicAccess()
                        .events(
                                "/empty",
                                request -> ServerSentEvents.of((Flow.Publisher<Object>) Flow.Subscriber::onComplete))
                        .events("/busy", request -> {
                            throw new Overloaded("busy");
                        })
                        .get(
                                "/who",
                                request -> WebResponse.text(
                                        request.header("X-User").orElse("nobody") + " "
                                                + request.header("Cookie").orElse("") + " " + request.query())))
                .api(0, api -> api.allowAnyCaller());
    }

    @AfterAll
    static void stop() {
        second.close();
        first.close();
    }

    private static HttpResponse<String> get(URI server, String path, String... headers) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(server.resolve(path)).headers(headers).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the message that asks a socket for the response to an offered request. */
    private static String redeeming(HttpResponse<String> offer) {
        String[] parts =
                offer.headers().firstValue("Muster-Socket").orElseThrow().split(" ", -1);
        return "1 GET /ignored\nMuster-Cookies: " + parts[2] + "\nMuster-Ticket: " + parts[3] + "\n\n";
    }

    private static RawSocket socketOf(Node node) throws IOException {
        return new RawSocket(node.webAddress().resolve("/muster/socket"), "X-User: ann", "Cookie: a=1", "Via: proxy");
    }

    @Test
    void a_request_has_its_own_credentials_on_the_socket_of_any_node() throws Exception {
        for (Node issuer : List.of(first, second)) {
            try (RawSocket socket = socketOf(first)) {
                String asBob = redeeming(
                        get(issuer.webAddress(), "/who?q=1", "Accept", OFFER, "X-User", "bob", "Cookie", "a=2"));
                String signedOut = redeeming(get(issuer.webAddress(), "/who", "Accept", OFFER));

                assertThat(socket.call(asBob)).isEqualTo("200 bob a=2 {q=1}");
                assertThat(socket.call(signedOut)).isEqualTo("200 nobody  {}");
            }
        }
    }

    @Test
    void a_ticket_is_used_once() throws Exception {
        String message = redeeming(get(second.webAddress(), "/who", "Accept", OFFER));

        try (RawSocket near = socketOf(second);
                RawSocket far = socketOf(first)) {
            assertThat(far.call(message)).startsWith("200");
            assertThat(far.call(message)).isEqualTo("421 ");
            assertThat(near.call(message)).isEqualTo("421 ");
        }
    }

    @Test
    void a_socket_serves_nothing_that_has_not_come_to_its_own_port_over_http() throws Exception {
        String ofOtherPort = redeeming(get(second.apiAddress(), "/who", "Accept", OFFER));

        try (RawSocket socket = socketOf(first)) {
            assertThat(socket.call(ofOtherPort)).isEqualTo("421 ");
            assertThat(socket.call("1 GET /who\n\n")).isEqualTo("421 ");
            assertThat(socket.call("1 GET /who\nMuster-Ticket: " + "f".repeat(16) + "." + "0".repeat(32) + "\n\n"))
                    .isEqualTo("421 ");
        }
    }

    @Test
    void a_stream_that_uses_http_is_counted_with_its_reason() throws Exception {
        URI web = first.webAddress();

        assertThat(get(web, "/empty", "Accept", "text/event-stream; muster-fallback=handshake")
                        .statusCode())
                .isEqualTo(200);
        assertThat(get(web, "/empty", "Accept", OFFER, "Cookie", "x".repeat(130 << 10))
                        .statusCode())
                .isEqualTo(200);

        assertThat(get(web, "/busy", "Accept", "text/event-stream; muster-fallback=ticket")
                        .body())
                .contains("retry");

        assertThat(get(web, "/metrics", "Accept", OFFER).body())
                .contains(
                        "muster_event_stream_fallbacks_total{reason=\"handshake\"} 1",
                        "muster_event_stream_fallbacks_total{reason=\"size\"} 1",
                        "muster_event_stream_fallbacks_total{reason=\"ticket\"} 0");
    }

    @Test
    void a_temporary_refusal_is_not_disguised_as_a_stream_on_a_socket() throws Exception {
        try (RawSocket socket = socketOf(first)) {
            assertThat(socket.call(redeeming(get(second.webAddress(), "/busy", "Accept", OFFER))))
                    .startsWith("503");
        }
    }

    @Test
    void a_refused_host_is_named() throws IOException {
        try (Socket socket =
                new Socket(first.webAddress().getHost(), first.webAddress().getPort())) {
            socket.getOutputStream()
                    .write("GET /who HTTP/1.0\r\nHost: back<end\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains("403", "[back\\u003cend]");
        }
    }
}
