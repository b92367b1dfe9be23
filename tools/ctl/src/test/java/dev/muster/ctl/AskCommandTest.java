package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code ask} against a real node. */
@Tag("real-time")
@Tag("extended")
class AskCommandTest {
    @TempDir
    static Path directory;

    private static Node node;
    private static Map<String, String> environment;

    public static final class Till extends DurableEntity<Till, BigDecimal> {
        public record Add(BigDecimal by) implements Request<Till, BigDecimal> {}

        public record Reset() implements Request<Till, Void> {}

        public record Greet(String text) implements Request<Till, String> {}

        public record Refuse(String reason) implements Request<Till, Void> {}

        public record Crash() implements Request<Till, Void> {}

        public Till() {
            super(BigDecimal.ZERO);
            on(Add.class, add -> save(state().add(add.by())).thenReply(total -> total));
            on(Reset.class, reset -> save(BigDecimal.ZERO).thenDone());
            on(Greet.class, greet -> reply(greet.text() + id()));
            on(Refuse.class, refuse -> reject(refuse.reason()));
            on(Crash.class, crash -> {
                throw new IllegalStateException("on purpose");
            });
        }
    }

    @BeforeAll
    static void start() throws IOException {
        node = Node.named("ask")
                .port(0)
                .profile(Profile.LOCAL)
                .data(directory.resolve("data"))
                .web(0)
                .entity(Till.class, Till::new)
                .api(
                        0,
                        api -> api.expose(
                                        Till.class,
                                        Till.Add.class,
                                        Till.Reset.class,
                                        Till.Greet.class,
                                        Till.Refuse.class,
                                        Till.Crash.class)
                                .authenticate(caller -> caller.header("Authorization")
                                        .filter("Bearer open-sesame"::equals)
                                        .flatMap(token -> Optional.of("ann"))))
                .start();
        environment = Map.of(
                "MUSTERCTL_API_URL", node.apiAddress().toString(),
                "MUSTERCTL_API_TOKEN_FILE", write("token", "open-sesame\n"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void prints_the_reply_with_all_its_digits() {
        assertThat(ask("big", "Add", "{\"by\": 12345678901234567890.10}").out()).contains("12345678901234567890.10");
    }

    @Test
    void prints_nothing_for_a_request_without_a_reply() {
        assertThat(ask("void", "Reset")).isEqualTo(new CtlRun(0, "", ""));
    }

    @Test
    void reads_the_json_from_a_file_or_from_standard_input() throws IOException {
        String json = "{\"text\": \"Grüße \"}";

        CtlRun fromFile = ask("a", "Greet", "@" + write("greeting.json", json));
        CtlRun fromInput = CtlRun.withInput(json, environment, "ask", "Till", "a", "Greet", "-");

        assertThat(List.of(fromFile, fromInput))
                .containsOnly(new CtlRun(0, "\"Grüße a\"" + System.lineSeparator(), ""));
    }

    @Test
    void any_id_reaches_the_entity_unchanged() {
        for (String id : List.of("a/b", "a b+c", "100%", "%2F", "?x#y;z", ".", "..", "@file", "-1", "日本語😀", "a\nb")) {
            CtlRun run = CtlRun.in(environment, "ask", "--", "Till", id, "Greet", "{\"text\": \"\"}");

            assertThat(run.json().asText()).as(run.toString()).isEqualTo(id);
        }
    }

    @Test
    void a_repeated_key_gets_the_stored_reply() {
        CtlRun first = ask("once", "Add", "{\"by\": 1}", "--key", "\"Bestellung ü 100%\"");
        CtlRun second = ask("once", "Add", "{\"by\": 1}", "--key", "\"Bestellung ü 100%\"");

        assertThat(first.json().asInt()).isEqualTo(1);
        assertThat(second).isEqualTo(first);
        assertThat(node.entity(Till.class, "once").once("\"Bestellung ü 100%\"").await(new Till.Add(BigDecimal.ONE)))
                .isOne();
    }

    @Test
    void a_key_that_was_used_for_another_body_exits_with_6() {
        ask("reused", "Add", "{\"by\": 1}", "--key", "k");

        assertFails(ask("reused", "Add", "{\"by\": 2}", "--key", "k"), 6, "key-reused");
    }

    @Test
    void a_rejection_exits_with_1_and_cannot_control_the_terminal() {
        assertFails(ask("a", "Refuse", "{\"reason\": \"no\\u001b[2J\\u202e\"}"), 1, "rejected: no\\u001b[2J\\u202e");
    }

    @Test
    void an_invalid_or_unexposed_request_exits_with_2() {
        assertFails(ask("a", "Add", "{\"by\": true}"), 2, "by");
        assertFails(ask("a", "Add@2"), 2, "not-exposed");
    }

    @Test
    void a_failed_handler_exits_with_6() {
        assertFails(ask("crash", "Crash"), 6, "outcome unknown");
    }

    @Test
    void a_missing_token_exits_with_4() {
        assertFails(
                CtlRun.in(Map.of("MUSTER_API_PORT", "" + node.apiAddress().getPort()), "ask", "Till", "a", "Reset"),
                4,
                "unauthenticated");
    }

    @Test
    void a_header_from_a_file_replaces_the_token() throws IOException {
        assertFails(
                ask("a", "Reset", "-H", "@" + write("headers", "X-A: 1\r\n\nauthorization: Bearer wrong\n")),
                4,
                "unauthenticated");
    }

    @Test
    void the_operators_port_is_reported_as_the_wrong_address() {
        assertFails(ask("a", "Reset", "--api-url", node.webAddress().toString()), 3, "not the operator's port");
    }

    @Test
    void invalid_arguments_exit_with_2() throws IOException {
        assertFails(ask("", "Reset"), 2, "must not be empty");
        assertFails(ask("a", "Reset", "--key", ""), 2, "must not be empty");
        assertFails(ask("a", "Reset", "-"), 2, "the JSON is empty");
        assertFails(ask("a", "Reset", "@" + directory.resolve("absent")), 2, "does not exist");
        assertFails(ask("a", "Reset", "--first-tried", "2030-01-31T09:30:00Z"), 2, "requires --key");
        assertFails(ask("a", "Reset", "--key", "k", "--first-tried", "noon"), 2, "must be a time");
        assertFails(ask("a", "Reset", "-H", "Idempotency-Key: k"), 2, "--key");
        assertFails(ask("a", "Reset", "-H", "X-A: 1\r\nX-B: 2"), 2, "'Name: value'");
        assertFails(ask("a", "Reset", "--ca-file", write("ca.pem", "")), 2, "https://");
        assertFails(ask("a", "Reset", "--url", node.webAddress().toString()), 2, "--api-url");
        assertFails(
                CtlRun.in(environment, "--url", node.webAddress().toString(), "ask", "Till", "a", "Reset"),
                2,
                "--api-url");
    }

    @Test
    void the_help_offers_only_the_options_of_the_api() {
        assertThat(CtlRun.in(Map.of(), "ask", "--help").out())
                .contains("--api-url", "--timeout")
                .doesNotContain("--url", "--token-file");
    }

    private static CtlRun ask(String... arguments) {
        return CtlRun.in(
                environment,
                Stream.concat(Stream.of("ask", "Till"), Stream.of(arguments)).toArray(String[]::new));
    }

    private static String write(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content).toString();
    }

    static void assertFails(CtlRun run, int code, String message) {
        assertThat(run.code()).as(run.toString()).isEqualTo(code);
        assertThat(run.err()).contains(message);
        assertThat(run.out()).isEmpty();
    }
}
