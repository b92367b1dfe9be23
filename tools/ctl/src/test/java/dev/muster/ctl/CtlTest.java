package dev.muster.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the command against a fake server whose response each test sets. */
@Tag("real-time")
@Tag("extended")
class CtlTest {
    private static final String HARMFUL = "a\u001b[31m\n\r\t\u009b\u202e\u2028\udb40\udc41ä";
    private static final String TOKEN = "Bearer 0123456789abcdef0123456789abcdef";

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private String url;
    private volatile int status = 200;
    private volatile String body = "{\"rows\":[]}";
    private volatile boolean isEndless;

    @BeforeEach
    void serve() throws IOException {
        Shop.writeToken();
        server = HttpServer.create(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0), 0);
        url = "http://127.0.0.1:" + server.getAddress().getPort();
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getResponseHeaders().set("Location", url + "/elsewhere");
            exchange.getResponseHeaders()
                    .set("Content-Type", status < 400 ? "application/json" : "application/problem+json");
            exchange.getResponseHeaders().set("Muster-Response", "1");
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.getResponseBody().flush();
            if (!isEndless) {
                exchange.close();
            }
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void keeps_the_url_path_and_encodes_an_id_as_one_query_value() {
        CtlRun.at(url + "/actuator/pages/", "where", "--", "Cart", "-@a/../b &c=d+ä#");

        assertThat(requests)
                .containsExactly(
                        "/actuator/pages/muster/where?type=Cart&id=-%40a%2F..%2Fb+%26c%3Dd%2B%C3%A4%23 " + TOKEN);
    }

    @Test
    void an_id_that_begins_with_an_at_sign_is_not_read_as_an_argument_file() {
        CtlRun.at(url, "where", "Cart", "@pom.xml");

        assertThat(requests).containsExactly("/muster/where?type=Cart&id=%40pom.xml " + TOKEN);
    }

    @Test
    void the_token_is_sent_only_when_needed_and_never_to_a_redirect_target() {
        CtlRun.at(url, "members");
        status = 302;

        assertThat(CtlRun.at(url, "locks").code()).isEqualTo(3);
        assertThat(requests).containsExactly("/muster/members null", "/muster/locks " + TOKEN);
    }

    @Test
    void falls_back_to_the_nodes_environment_variables_for_url_and_token(@TempDir Path folder) throws IOException {
        Path token = Files.writeString(folder.resolve("token"), "\uFEFFsaved-by-an-editor\r\n");
        String port = Integer.toString(server.getAddress().getPort());

        CtlRun run = CtlRun.in(
                Map.of(
                        "MUSTER_WEB_PORT",
                        port,
                        "MUSTER_WEB_HOST",
                        "0.0.0.0",
                        "MUSTER_WEB_TOKEN_FILE",
                        token.toString()),
                "locks");

        assertThat(run).isEqualTo(new CtlRun(0, "no locks are held or awaited" + System.lineSeparator(), ""));
        assertThat(requests).containsExactly("/muster/locks Bearer saved-by-an-editor");
    }

    @ParameterizedTest
    @ValueSource(strings = {"hot", "hot --json", "entity Cart a", "events Cart", "events Cart --json", "where Cart a"})
    void user_data_cannot_inject_colors_or_line_breaks(String command) throws IOException {
        body = """
                {"id":%1$s,"shard":1,"next":"","rows":[{"id":%1$s}],"events":[{"id":%1$s,"event":"E","value":%1$s}],
                 "missing":[{"member":"a:1","reason":%1$s}]}""".formatted(new ObjectMapper().writeValueAsString(HARMFUL));

        CtlRun run = CtlRun.at(url, command.split(" ", -1));

        assertThat(run.out()).containsIgnoringCase("a\\u001b[31m\\n").contains("\\u009b\\u202e\\u2028\\udb40\\udc41ä");
        assertThat((run.out() + run.err()).lines()).allMatch(line -> line.matches("[ -~ä]*"));
    }

    @Test
    void escaped_json_keeps_its_meaning_and_is_ascii_on_an_ascii_terminal() throws IOException {
        body = "{\"rows\":[{\"id\":" + new ObjectMapper().writeValueAsString(HARMFUL) + "}]}";
        StringWriter out = new StringWriter();

        Ctl.run(
                Map.of(),
                InputStream.nullInputStream(),
                new Terminal(new PrintWriter(out), new PrintWriter(out), false),
                "hot",
                "--json",
                "-u",
                url);

        assertThat(out.toString().strip()).matches("[ -~]*");
        assertThat(new CtlRun(0, out.toString(), "").column("id")).containsExactly(HARMFUL);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            200 | {"rows":[],"missing":[{"member":"a:1","reason":"is silent"}]} | 5 | a:1 is silent
            200 | {"rows":[],"omitted":7}                                       | 5 | 7 more rows
            200 | {"status":"UP"}                                               | 3 | is not a Muster node
            200 | <html>                                                        | 3 | not from a Muster endpoint
            400 | {"detail":"no such type"}                                     | 2 | no such type
            401 | {"detail":"not the token"}                                    | 4 | not the token
            404 | {"detail":"nothing is served at /muster/locks"}               | 3 | runs an earlier release
            409 | {"detail":"not now"}                                          | 1 | not now
            502 | Bad Gateway                                                   | 3 | returned HTTP 502
            """)
    void the_exit_code_reflects_the_kind_of_response(int answered, String document, int code, String sentence) {
        status = answered;
        body = document;

        CtlRun run = CtlRun.at(url, "locks");

        assertThat(run.err()).contains(sentence).hasLineCount(1);
        assertThat(run.code()).isEqualTo(code);
    }

    @Test
    void a_member_that_cannot_be_queried_makes_the_status_incomplete_rather_than_unhealthy() {
        body = "{\"healthy\":true,\"rows\":[],\"missing\":[{\"member\":\"a:1\",\"reason\":\"is older\"}]}";

        assertThat(CtlRun.at(url, "status").code()).isEqualTo(5);
    }

    @Test
    void an_endless_response_times_out() {
        isEndless = true;

        CtlRun run = CtlRun.at(url, "members", "--timeout", "1s");

        assertThat(run.err()).contains("did not respond within 1 s");
        assertThat(run.code()).isEqualTo(3);
    }

    @Test
    void a_member_that_has_not_left_is_not_reported_as_drained() {
        body = "{\"member\":\"a:1\",\"uid\":\"7\",\"rows\":[{\"uid\":\"7\"}]}";

        CtlRun run = CtlRun.at(url, "drain", "a:1", "--wait", "1s");

        assertThat(run.out()).contains("a:1 is leaving");
        assertThat(run.code()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            stats                             | Unmatched argument
            journal                           | Missing required subcommand
            workflows                         | --stuck
            where Cart                        | Missing required parameter: 'ID'
            events Cart --since yesterday     | expected a duration such as 30s
            events Cart --since 1m --after 3  | cannot be used together
            members --timeout 0               | --timeout must be between
            members --url file:///pom.xml     | --url must have the form
            locks --token-file target/nothing | nothing does not exist
            locks --token-file pom.xml        | must contain a single word
            """)
    void invalid_arguments_send_no_request(String command, String sentence) {
        CtlRun run = CtlRun.at(url, command.split(" ", -1));

        assertThat(run.err()).contains(sentence);
        assertThat(run.code()).isEqualTo(2);
        assertThat(requests).isEmpty();
    }

    @Test
    void problems_affect_the_exit_code_of_status_only_with_strict() {
        body = """
                {"cluster":"shop","healthy":true,"rows":[
                  {"member":"a:1","ready":true,"stuckWorkflows":1,"overdueMessages":1},
                  {"member":"b:1","ready":true,"stuckWorkflows":0,"overdueMessages":2}]}""";

        CtlRun run = CtlRun.at(url, "status");

        assertThat(run.out())
                .contains(
                        "shop is healthy but NEEDS ATTENTION",
                        "1 workflow is stuck; run: muster ctl workflows --stuck",
                        "3 messages or reminders are overdue; run: muster ctl messages")
                .doesNotContain("consumer");
        assertThat(run.code()).isZero();
        assertThat(CtlRun.at(url, "status", "--strict").code()).isEqualTo(1);
    }

    @Test
    void status_shows_the_budget_and_the_refusals_of_the_members_that_report_them() {
        body = """
                {"cluster":"shop","healthy":true,"rows":[
                  {"member":"earlier:1","ready":true,"stuckWorkflows":0},
                  {"member":"idle:1","ready":true,"stuckWorkflows":0,"overload":{"budgetBytes":1073741824,
                    "usedBytes":{"queued":0},"refusals":{"queued":0},"droppedAsks":0}},
                  {"member":"busy:1","ready":true,"stuckWorkflows":0,"overload":{"budgetBytes":67108864,
                    "usedBytes":{"queued":12582912,"replay":0,"later-use":1536},"refusals":{"queued":31,"replay":0},
                    "waitingTells":{"store":9,"rollout":0},
                    "droppedAsks":4,"refusedLateAsks":5,"handedBackRequests":0,"senderPauses":7}}]}""";

        CtlRun run = CtlRun.at(url, "status", "--strict");

        assertThat(run.out().lines().map(line -> line.replaceAll(" +", " ")))
                .endsWith(
                        "earlier:1 - yes - - 0s - - -",
                        "idle:1 - yes - - 0s - 0B/1.0GiB -",
                        "busy:1 - yes - - 0s - 12MiB/64MiB -",
                        "",
                        "MEMBER DROPPED-ASKS LATE-ASKS HANDED-BACK PAUSES REFUSED BUDGET-USED WAITING-TELLS",
                        "busy:1 4 5 - 7 queued=31 queued=12MiB,later-use=1.5KiB store=9");
        assertThat(run.code()).isZero();
    }

    @Test
    void strict_status_does_not_report_health_while_shards_are_unchecked() {
        body = """
                {"cluster":"shop","healthy":true,"rows":[{"member":"a:1","ready":true,"stuckWorkflows":0}],
                 "unchecked":[{"member":"3 shards of Order","reason":"did not report yet"}]}""";

        CtlRun run = CtlRun.at(url, "status", "--strict");

        assertThat(run.out()).contains("UNKNOWN").doesNotContain("healthy");
        assertThat(run.err()).contains("3 shards of Order did not report yet");
        assertThat(run.code()).isEqualTo(5);
        assertThat(CtlRun.at(url, "status").code()).isZero();
    }

    @Test
    void status_names_a_member_that_reports_no_counts() {
        body = "{\"cluster\":\"shop\",\"healthy\":true,\"rows\":[{\"member\":\"a:1\",\"ready\":true}]}";

        CtlRun run = CtlRun.at(url, "status");

        assertThat(run.err()).contains("a:1 runs a release that does not count");
        assertThat(run.code()).isZero();
        assertThat(CtlRun.at(url, "status", "--strict").code()).isEqualTo(5);
    }

    @Test
    void a_bulk_change_stops_when_the_node_no_longer_returns_outcomes() {
        body = "{\"rows\":[{\"id\":\"a\"},{\"id\":\"b\"}],\"next\":\"more\"}";

        CtlRun run = CtlRun.at(url, "workflows", "retry", "Order", "--all", "--concurrency", "1");

        assertThat(run.out()).contains("Order [a]: outcome unknown", "Order [b]: retry not sent");
        assertThat(run.code()).isEqualTo(3);
        assertThat(requests).hasSize(2);
    }

    @Test
    void fails_if_no_url_is_configured() {
        assertThat(CtlRun.in(Map.of(), "status").err()).contains("no node specified");
    }
}
