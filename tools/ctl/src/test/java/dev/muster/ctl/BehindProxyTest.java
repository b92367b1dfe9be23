package dev.muster.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the command against a fake server that acts as a proxy or a security filter in front of a node. */
@Tag("real-time")
@Tag("extended")
class BehindProxyTest {
    private record Response(int status, String contentType, String body) {}

    private final List<Boolean> tokensSent = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private String url;
    private volatile Response withoutToken;
    private volatile Response withToken;

    @BeforeEach
    void serve() throws IOException {
        Shop.writeToken();
        server = HttpServer.create(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0), 0);
        url = "http://127.0.0.1:" + server.getAddress().getPort();
        server.createContext("/", exchange -> {
            boolean hasToken = exchange.getRequestHeaders().containsKey("Authorization");
            tokensSent.add(hasToken);
            Response response = hasToken ? withToken : withoutToken;
            exchange.getResponseHeaders().set("Content-Type", response.contentType());
            exchange.getResponseHeaders().set("Location", url + "/login;jsessionid=secret?state=secret");
            exchange.sendResponseHeaders(response.status(), 0);
            exchange.getResponseBody().write(response.body().getBytes(UTF_8));
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            401 | text/plain               | ''                                | 4 | Spring Security or a proxy, rejected
            403 | application/json         | {"status":403,"error":"Forbidden"} | 4 | CSRF token
            401 | application/json         | {"detail":"Not authenticated"}    | 4 | (detail: Not authenticated)
            403 | application/problem+json | {"detail":"No","instance":"/x"}   | 4 | (detail: No)
            302 | text/html                | ''                                | 3 | /login)
            200 | text/html                | <form>                            | 3 | such as a login form
            200 | application/json         | {"rows":[]}                       | 3 | its own page
            409 | application/problem+json | {"detail":"Conflict"}             | 3 | (detail: Conflict)
            429 | text/html                | <h1>Slow down</h1>                | 3 | rejected the request
            504 | text/html                | <h1>Gateway Timeout</h1>          | 3 | may still have carried out
            """)
    void reports_a_rejection_that_is_not_from_the_node(int status, String type, String body, int code, String advice) {
        always(new Response(status, type, body));

        CtlRun run = CtlRun.at(url, "log", "debug", "--json");

        assertThat(run.err())
                .contains("something in front of Muster", advice, "outcome unknown")
                .doesNotContain("secret")
                .hasLineCount(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.code()).isEqualTo(code);
        assertThat(tokensSent).as("a change is sent once").containsExactly(true);
    }

    @Test
    void reports_a_rejection_by_the_node_without_retrying() {
        always(new Response(
                403, "application/problem+json", "{\"status\":403,\"title\":\"Forbidden\",\"detail\":\"other name\"}"));

        CtlRun run = CtlRun.at(url, "members");

        assertThat(run.err().strip()).isEqualTo("muster ctl: other name");
        assertThat(tokensSent).containsExactly(false);
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 401, 403})
    void retries_a_tokenless_request_with_the_token_when_a_filter_rejects_it(int status) {
        withoutToken = new Response(status, "text/html", "");
        withToken = new Response(200, "application/json", "{\"rows\":[]}");

        assertThat(CtlRun.at(url, "members").code()).isZero();
        assertThat(tokensSent).containsExactly(false, true);
    }

    @Test
    void suggests_the_token_when_a_filter_rejects_a_request_without_one() {
        always(new Response(401, "text/plain", ""));

        CtlRun run = CtlRun.in(Map.of(), "status", "--url", url);

        assertThat(run.err()).contains("something in front of Muster", "--token-file");
        assertThat(run.code()).isEqualTo(4);
    }

    @Test
    void truncates_and_escapes_text_from_an_intermediary() {
        always(new Response(403, "application/json", "{\"detail\":\"\\u001b[31m\\n" + "x".repeat(5000) + "\"}"));

        assertThat(CtlRun.at(url, "locks").err().strip()).matches("[ -~]{1,700}");
    }

    private void always(Response response) {
        withoutToken = response;
        withToken = response;
    }
}
