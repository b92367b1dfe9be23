package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
class PagesTest {
    private static final String TOKEN = "0123456789abcdef";

    private Path file;
    private Pages pages;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        file = Files.writeString(folder.resolve("token"), "\uFEFF" + TOKEN + "\r\n");
        pages = pagesWith(WebToken.fromFile(file.toString()));
    }

    private static Pages pagesWith(WebToken token) {
        Routes routes = token.newRoutes();
        routes.withToken().get("/secret", request -> WebResponse.text("the secret"));
        routes.withToken().events("/secrets", () -> "the secret");
        routes.get("/open/{id}", request -> WebResponse.text(request.parameter("id")));
        return new Pages(routes, List.of("public.example"));
    }

    @AfterEach
    void stop() {
        pages.close();
    }

    @ParameterizedTest(name = "{0} with [{1}] => {2}")
    @CsvSource({
        "/secret, Bearer 0123456789abcdef, 200",
        "/secret, bearer   0123456789abcdef, 200",
        "/secret, Bearer 0123456789abcde, 401",
        "/secret, Bearer 0123456789abcdef0, 401",
        "/secret, Basic 0123456789abcdef, 401",
        "/secret, Bearer, 401",
        "/secret, '', 401",
        "/secrets, '', 401",
        "/open/a%2Fb, '', 200",
        "/open/%E9, '', 400",
        "/open/%+1, '', 400",
        "/open/%4, '', 400",
        "/open/%zz, '', 400"
    })
    void protected_routes_require_the_token(String path, String authorization, int status) throws IOException {
        Request request = served(path, Map.of("Authorization", authorization));

        assertThat(request.status).isEqualTo(status);
        assertThat(request.answer().contains("the secret")).isEqualTo(status == 200 && path.equals("/secret"));
    }

    @ParameterizedTest(name = "Origin {0} => {1}")
    @CsvSource({"https://public.example, 200", "https://evil.example, 403"})
    void accepts_a_configured_origin_when_a_proxy_has_replaced_the_host(String origin, int status) throws IOException {
        Request request = served("/open/a", Map.of("Host", "10.0.0.5:8080", "Origin", origin));

        assertThat(request.status).isEqualTo(status);
    }

    @Test
    void a_node_without_a_token_reports_the_setting_to_use() throws IOException {
        pages.close();
        pages = pagesWith(WebToken.fromFile(""));

        Request request = served("/secret", Map.of("Authorization", "Bearer "));

        assertThat(request.status).isEqualTo(403);
        assertThat(request.answer()).contains("muster.web-token-file");
    }

    @Test
    void a_replaced_token_applies_immediately_and_a_deleted_one_grants_no_access() throws IOException {
        Map<String, String> former = Map.of("Authorization", "Bearer " + TOKEN);

        Files.writeString(file, "another-" + TOKEN);
        assertThat(served("/secret", former).status).isEqualTo(401);
        assertThat(served("/secret", Map.of("Authorization", "Bearer another-" + TOKEN)).status)
                .isEqualTo(200);
        Files.delete(file);
        assertThat(served("/secret", former).status).isEqualTo(503);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "short", "two words, and long enough", "0123456789abcdef\n0123456789abcdef"})
    void a_file_without_a_usable_token_is_refused_and_not_quoted(String content) throws IOException {
        Files.writeString(file, content);

        assertThatThrownBy(() -> WebToken.fromFile(file.toString()))
                .hasMessageContaining("muster.web-token-file")
                .hasMessageNotContaining("0123456789abcdef");
    }

    @Test
    void requests_from_another_site_are_rejected() throws IOException {
        Request request = served("/open/a", Map.of("Host", "shop.example", "Origin", "https://other.example"));

        assertThat(request.status).isEqualTo(403);
    }

    @Test
    void closing_ends_event_streams_and_rejects_later_clients() throws Exception {
        Map<String, String> headers = Map.of("Authorization", "Bearer " + TOKEN);
        Request request = new Request("/secrets", headers);
        FutureTask<Void> serving = new FutureTask<>(() -> {
            pages.serve(request);
            return null;
        });
        new Thread(serving).start();
        await().atMost(Duration.ofMinutes(1)).until(() -> request.answer().contains("data: the secret"));
        assertThat(serving).isNotDone();

        pages.close();

        serving.get(1, TimeUnit.MINUTES);
        assertThat(served("/secrets", headers).answer()).contains("retry:").doesNotContain("the secret");
    }

    private Request served(String path, Map<String, String> headers) throws IOException {
        Request request = new Request(path, headers);
        pages.serve(request);
        return request;
    }

    /** A fake GET request, as another HTTP server would pass it to {@link Pages}. */
    private static final class Request implements Exchange {
        private final String path;
        private final Map<String, String> headers;
        private final ByteArrayOutputStream answer = new ByteArrayOutputStream();
        private volatile int status;

        Request(String path, Map<String, String> headers) {
            this.path = path;
            this.headers = headers;
        }

        String answer() {
            return answer.toString(UTF_8);
        }

        @Override
        public String method() {
            return "GET";
        }

        @Override
        public String rawPath() {
            return path;
        }

        @Override
        public String rawQuery() {
            return "";
        }

        @Override
        public Optional<String> header(String name) {
            return Optional.ofNullable(headers.get(name));
        }

        @Override
        public InputStream body() {
            return new ByteArrayInputStream(new byte[0]);
        }

        @Override
        public OutputStream respond(int status, Map<String, String> headers, long bodyBytes) {
            this.status = status;
            return answer;
        }
    }
}
