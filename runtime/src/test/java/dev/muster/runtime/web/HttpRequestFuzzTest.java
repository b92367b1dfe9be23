package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.BugDetectors;
import com.code_intelligence.jazzer.api.SilentCloseable;
import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that arbitrary bytes on a connection get only well-formed responses, none of which reports a fault of the
 * server, and that a complete head is never left without one. The normal build runs valid samples; with {@code
 * JAZZER_FUZZ=1}, Jazzer mutates them.
 */
@Tag("real-time")
@Tag("extended")
class HttpRequestFuzzTest {
    private static final Pattern HEAD =
            Pattern.compile("HTTP/1\\.1 (\\d{3}) [ -~]*\r\n((?:[\\w-]+: [^\r\n]*\r\n)*)\r\n");
    private static final Pattern LENGTH = Pattern.compile("(?i)(?:^|\n)content-length: (\\d+)");
    private static final Pattern MAY_HAVE_BODY = Pattern.compile("(?i)content-length|transfer-encoding");

    private static WebServer server;

    @BeforeAll
    static void start() throws IOException {
        Routes routes = new Routes()
                .get("/items/{id}", request -> WebResponse.json(Json.quote(request.toString())))
                .post("/items/{id}", request -> WebResponse.noContent().with("Location", request.parameter("id")))
                .quick("/live", request -> WebResponse.text("live"));
        routes.withToken().get("/secret", request -> WebResponse.noContent());
        server = WebServer.start("127.0.0.1", 0, List.of("public.example"), routes);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    static Stream<Arguments> samples() {
        String host = " HTTP/1.1\r\nHost: localhost\r\n";
        return Stream.of(
                        "GET /items/Ren%C3%A9?a=1&b=x+y" + host + "Origin: https://public.example\r\n\r\n",
                        "HEAD /live HTTP/1.0\r\n\r\n",
                        "GET http://[::1]:1/secret" + host + "Authorization: Bearer x\r\n\r\n",
                        "POST /items/a" + host + "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n{}GET /live" + host
                                + "Accept: text/event-stream\r\nConnection: close\r\n\r\n",
                        "POST /items/a" + host + "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\n{}\r\n0\r\nT: x\r\n\r\n")
                .map(text -> Arguments.of((Object) text.getBytes(ISO_8859_1)));
    }

    @MethodSource("samples")
    @FuzzTest(maxDuration = "90s")
    void any_bytes_get_well_formed_responses(byte[] bytes) throws IOException {
        if (bytes == null) {
            return;
        }
        String request = new String(bytes, ISO_8859_1);

        String responses = exchange(bytes);

        if (request.matches("(?s)[A-Z]+ .*\r\n\r\n")
                && !MAY_HAVE_BODY.matcher(request).find()) {
            assertThat(responses).isNotEmpty();
        }
        for (int offset = 0; offset < responses.length(); ) {
            Matcher head = HEAD.matcher(responses).region(offset, responses.length());
            assertThat(head.lookingAt())
                    .as("a head at %d of %s", offset, responses)
                    .isTrue();
            assertThat(Integer.parseInt(head.group(1))).isLessThan(500);
            Matcher length = LENGTH.matcher(head.group(2));
            offset = head.end();
            boolean omitsBody = request.contains("HEAD")
                    && (offset == responses.length() || responses.startsWith("HTTP/1.1 ", offset));
            offset += length.find() && !omitsBody ? Integer.parseInt(length.group(1)) : 0;
            assertThat(offset).isLessThanOrEqualTo(responses.length());
        }
    }

    @SuppressWarnings("try") // The permission is only closed.
    private static String exchange(byte[] request) throws IOException {
        int ownPort = server.address().getPort();
        try (SilentCloseable unused = BugDetectors.allowNetworkConnections(
                        (host, port) -> host.equals("localhost") && port == ownPort);
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), ownPort)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(request);
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }
}
