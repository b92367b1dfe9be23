package dev.muster.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Notepad;
import dev.muster.runtime.Tally;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the authorization and input validation of the admin routes. The content of their responses is tested through
 * the command-line tool, in its own module.
 */
@Tag("real-time")
@Tag("extended")
class AdminRoutesTest {
    private static final String TOKEN = "0123456789abcdef";
    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    private static Node node;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        Path token = Files.writeString(folder.resolve("token"), TOKEN);
        node = Node.named("demo")
                .port(0)
                .data(folder)
                .web(0)
                .settings(Map.of("muster.web-token-file", token.toString()))
                .entity(Tally.class, Tally::new)
                .entity(Notepad.class, Notepad::new)
                .start();
        node.entity(Tally.class, "secret")
                .ask(new Tally.Add(1), Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"members", "status", "shards", "shards?type=Tally", "decisions", "journal"})
    void counts_need_no_token_and_contain_no_entity_ids(String path) throws Exception {
        HttpResponse<String> answer = ask("GET", path, "none");

        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.body()).startsWith("{").doesNotContain("secret");
    }

    @ParameterizedTest
    @CsvSource({
        "GET, where?type=Tally&id=secret",
        "GET, hot",
        "GET, locks",
        "GET, workflows/stuck",
        "GET, workflows",
        "GET, workflows/show",
        "GET, workflows/graph",
        "POST, workflows/retry",
        "POST, workflows/skip",
        "POST, workflows/skip-action",
        "POST, workflows/skip-compensation",
        "POST, workflows/undo",
        "GET, entity?type=Tally&id=secret",
        "GET, events?type=Tally",
        "POST, log?level=OFF",
        "POST, drain?member=127.0.0.1&force=true",
        "POST, journal/backup"
    })
    void user_data_and_changes_need_the_token(String method, String path) throws Exception {
        assertThat(ask(method, path, "not-the-token-of-this-node").statusCode()).isEqualTo(401);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GET  | entity?type=Taly&id=a             | 400 | no entity type [Taly]; it has [Notepad, Tally]
            GET  | entity?type=Tally                 | 400 | id must be given
            GET  | entity?type=Tally&id=a&events=-1  | 400 | events must be between 0 and 1000, was -1
            GET  | entity?type=Tally&id=a            | 404 | nothing is stored for Tally [a]
            GET  | events?type=Notepad               | 400 | Notepad stores no events
            GET  | events?type=Tally&after=x         | 400 | is not a valid offset
            GET  | hot?limit=129                     | 400 | limit must be between 0 and 128
            POST | log?level=loud                    | 400 | level must be one of TRACE
            POST | log?level=inherit                 | 400 | the root logger has no parent to inherit from
            POST | drain?member=nobody               | 400 | [nobody] must match exactly one of the members
            POST | drain?member=127.0.0.1            | 409 | no other member is up
            GET  | drain?member=127.0.0.1&force=true | 405 | supports only POST
            """)
    void an_impossible_request_is_rejected_with_an_explanation(String method, String path, int status, String sentence)
            throws Exception {
        HttpResponse<String> answer = ask(method, path, TOKEN);

        assertThat(answer.body()).contains(sentence);
        assertThat(answer.statusCode()).isEqualTo(status);
        assertThat(NodeDrain.of(node.system()).isRequested()).isFalse();
    }

    private static HttpResponse<String> ask(String method, String path, String token) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.webAddress() + "/muster/" + path))
                .header("Authorization", "Bearer " + token)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
    }
}
