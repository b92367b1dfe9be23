package dev.muster.client;

import static dev.muster.client.FakeServer.DROP;
import static dev.muster.client.FakeServer.FREEZE;
import static dev.muster.client.FakeServer.problem;
import static dev.muster.client.FakeServer.reply;
import static dev.muster.client.FakeServer.respond;
import static dev.muster.client.FakeServer.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.client.Shop.Counter;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import java.math.BigDecimal;
import java.net.Socket;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
@Tag("extended")
class CallTest extends FakeServerFixture {
    private static final String STANDARD_HEADERS = "\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff";
    private static final Counter.Add ADD = new Counter.Add(1);

    @ParameterizedTest
    @EnumSource(names = {"OVERLOADED", "UNAVAILABLE"})
    void a_parked_ask_is_not_resent_and_has_an_unknown_outcome(ProblemType type) throws Exception {
        FakeServer parking = server(problem(type.uri(), type.status(), "unknown"));
        FakeServer other = server(reply("1"));

        Throwable failure = failureOf(counter(parking.url(), other.url()).ask(ADD));

        assertThat(failure).isInstanceOf(type == ProblemType.OVERLOADED ? Overloaded.class : NotOwner.class);
        assertThat(((EntityException) failure).outcome()).isEqualTo(RequestOutcome.UNKNOWN);
        assertThat(other.received()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 403, 404, 409, 422})
    void a_rejection_is_final_and_has_its_code_whatever_its_status(int status) throws Exception {
        String document = FakeServer.document(ProblemType.REJECTED.uri(), status, "not-applied")
                .replace("}", ",\"code\":\"gone\"}");
        FakeServer server = server(FakeServer.respond(status, "application/problem+json", document));

        assertThat(failureOf(counter(server.url()).once("k").ask(ADD)))
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        rejected -> assertThat(rejected.code()).contains("gone"));
        assertThat(server.received()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TIMEOUT", "ENTITY_FAILED", "UNSERIALIZABLE", "WRITE_FAILED", "KEY_EXPIRED"})
    void a_failed_query_has_the_usual_exception_and_no_effect(ProblemType type) throws Exception {
        FakeServer server = server(problem(type.uri(), type.status(), "not-applied"));

        assertThat(failureOf(counter(server.url()).ask(ADD))).isInstanceOfSatisfying(EntityException.class, failure -> {
            assertThat(failure.reason().name()).isEqualTo(type.name());
            assertThat(failure.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED);
        });
    }

    @Test
    void a_wait_for_a_workflow_that_gets_no_response_had_no_effect() throws Exception {
        MusterClient client = closeLater(builder(server(FakeServer.DROP).url()).build());

        assertThat(failureOf(client.entity(Errand.class, "e").ask(Workflow.end())))
                .isInstanceOfSatisfying(
                        AskTimeout.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED));
    }

    @Test
    void a_run_whose_result_is_not_exposed_has_no_reply() throws Exception {
        MusterClient client = closeLater(builder(server(respond(204, "application/json\r\nMuster-Response: 1", ""))
                        .url())
                .build());

        assertThat(client.entity(Errand.class, "e").await(Errand.run("plan"))).isNull();
    }

    @Test
    void an_undone_run_is_a_final_rejection_that_has_been_applied() throws Exception {
        FakeServer server = server(coded(ProblemType.REJECTED, "applied", "sold-out"));
        MusterClient client = closeLater(builder(server.url()).build());

        assertThat(failureOf(client.entity(Errand.class, "e").once("k").ask(Errand.run("plan"))))
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        rejected -> assertThat(rejected.outcome()).isEqualTo(RequestOutcome.APPLIED));
        assertThat(server.received()).hasSize(1);
    }

    @Test
    void a_wait_with_a_key_is_repeated_until_its_last_attempt_finds_the_workflow_unknown() throws Exception {
        FakeServer server = server(coded(ProblemType.TIMEOUT, "not-applied", "unknown-workflow"));
        MusterClient client = closeLater(
                builder(server.url()).attemptTimeout(Duration.ofSeconds(2)).build());

        assertThat(failureOf(client.entity(Errand.class, "e").once("k").ask(Errand.end(), Duration.ofSeconds(3))))
                .isInstanceOfSatisfying(
                        RequestRejected.class,
                        rejected -> assertThat(rejected.code()).contains("unknown-workflow"));
        assertThat(server.received()).hasSizeGreaterThan(1);
    }

    private static FakeServer.Step coded(ProblemType type, String outcome, String code) {
        String document =
                FakeServer.document(type.uri(), type.status(), outcome).replace("}", ",\"code\":\"" + code + "\"}");
        return respond(type.status(), "application/problem+json", document);
    }

    static final class Errand extends Workflow<Errand, String> {}

    @Test
    void a_later_refusal_does_not_hide_a_parked_attempt() throws Exception {
        FakeServer server =
                server(problem(ProblemType.UNAVAILABLE.uri(), 503, "unknown"), problem(ProblemType.FORBIDDEN));

        assertThat(failureOf(counter(server.url()).once("k").ask(ADD)))
                .isInstanceOfSatisfying(
                        NotOwner.class, failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN));
        assertThat(server.received()).hasSize(2);
    }

    @Test
    void a_request_goes_below_the_prefix_of_the_url() throws Exception {
        FakeServer server = server(reply("1"));

        counter(server.url() + "/shop/").await(ADD);

        assertThat(server.received().get(0).target()).isEqualTo("/shop/entities/Counter/c/Add");
        assertThat(server.received().get(0).body()).isEqualTo("{\"by\":1}");
    }

    @Test
    void an_ask_fails_over_if_the_connection_is_refused() throws Exception {
        assertThat(counter(refusingUrl(), server(reply("1")).url()).await(ADD)).isEqualTo(1);
    }

    @Test
    void an_ask_that_reaches_no_url_had_no_effect() throws Exception {
        assertThat(failureOf(counter(refusingUrl()).ask(ADD, Duration.ofMillis(300))))
                .isInstanceOf(NotOwner.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"OVERLOADED", "UNAVAILABLE", "NOT_EXPOSED", "REQUEST_TIMEOUT"})
    void an_ask_that_was_not_applied_goes_to_another_url(ProblemType type) throws Exception {
        assertThat(counter(server(problem(type)).url(), server(reply("1")).url())
                        .await(ADD))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"OVERLOADED", "UNAVAILABLE", "NOT_EXPOSED", "REQUEST_TIMEOUT"})
    void an_ask_is_not_resent_after_any_other_problem(ProblemType type) throws Exception {
        FakeServer other = server(reply("1"));

        assertThat(failureOf(counter(server(problem(type)).url(), other.url()).ask(ADD)))
                .isNotNull();
        assertThat(other.received()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 301, 302, 303, 307, 400, 401, 403, 404, 408, 413, 429, 500, 502, 503, 504})
    void the_page_of_a_proxy_leaves_the_outcome_unknown(int status) throws Exception {
        FakeServer proxy = server(respond(status, "text/html", "<html>"), reply("1"));

        assertThat(failureOf(counter(proxy.url()).ask(ADD))).isInstanceOf(AskTimeout.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"message\":\"sorry\"}", "<html>", "", "\"sorry\"", "[]", "true"})
    void the_json_of_a_proxy_is_not_a_reply(String body) throws Exception {
        for (String headers : List.of("", STANDARD_HEADERS)) {
            MusterClient client = closeLater(builder(server(respond(200, "application/json" + headers, body))
                            .url())
                    .build());
            EntityRef<Counter> counter = client.entity(Counter.class, "c");

            assertThat(failureOf(counter.ask(ADD))).isInstanceOf(AskTimeout.class);
            assertThat(failureOf(counter.ask(new Counter.Reset()))).isInstanceOf(AskTimeout.class);
            assertThat(failureOf(client.entity(Shop.Mirror.class, "m").ask(echo())))
                    .isInstanceOf(AskTimeout.class);
        }
    }

    @Test
    void an_empty_response_is_a_reply_only_with_the_headers_of_a_node() throws Exception {
        EntityRef<Counter> counter =
                counter(server(respond(204, "text/plain", ""), respond(204, "text/plain" + STANDARD_HEADERS, ""))
                        .url());

        assertThat(failureOf(counter.ask(new Counter.Reset()))).isInstanceOf(AskTimeout.class);
        assertThat(failureOf(counter.ask(new Counter.Reset()))).isNull();
    }

    @Test
    void an_empty_response_with_standard_headers_is_not_the_reply_to_a_request_that_returns_a_value() throws Exception {
        FakeServer proxy = server(respond(204, "text/plain" + STANDARD_HEADERS, ""));

        assertThat(failureOf(counter(proxy.url()).ask(ADD))).isInstanceOf(AskTimeout.class);
    }

    @Test
    void a_reply_of_the_exact_type_needs_no_headers() throws Exception {
        assertThat(counter(server(respond(200, "application/json", "7")).url()).await(ADD))
                .isEqualTo(7);
    }

    @Test
    void a_reply_with_only_the_standard_headers_may_have_other_components() throws Exception {
        FakeServer node = server(respond(200, "application/json" + STANDARD_HEADERS, "{\"serial\":7,\"added\":1}"));
        MusterClient client = closeLater(builder(node.url()).build());

        assertThat(client.entity(Shop.Mirror.class, "m").await(echo()).serial()).isEqualTo(7);
    }

    @Test
    void the_problem_of_a_node_after_a_followed_redirect_leaves_the_outcome_unknown() throws Exception {
        FakeServer proxy =
                server(respond(302, "text/html\r\nLocation: /sorry", ""), problem(ProblemType.NOT_EXPOSED), reply("1"));
        HttpClient following = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
        EntityRef<Counter> counter =
                counter(builder(proxy.url() + "/a", proxy.url() + "/b").httpClient(following));

        assertThat(failureOf(counter.ask(ADD))).isInstanceOf(AskTimeout.class);
        assertThat(counter.await(ADD)).isEqualTo(1);
    }

    @Test
    void the_problem_of_a_node_as_the_error_page_of_a_proxy_leaves_the_outcome_unknown() throws Exception {
        String page = FakeServer.document(ProblemType.NOT_EXPOSED.uri(), 404, "not-applied");

        assertThat(failureOf(counter(server(respond(504, "application/problem+json", page))
                                .url())
                        .ask(ADD)))
                .isInstanceOf(AskTimeout.class);
    }

    @Test
    void once_repeats_the_same_body_after_the_request_was_mutated() throws Exception {
        List<Shop.Payment> payments = new CopyOnWriteArrayList<>(List.of(new Shop.Cash()));
        FakeServer.Step mutate = socket -> payments.clear();
        FakeServer proxy = server(mutate.then(respond(404, "text/html", "")), reply("1"));

        closeLater(builder(proxy.url()).build())
                .entity(Till.class, "t")
                .once("k")
                .await(new Till.Pay(payments));

        assertThat(proxy.received())
                .hasSize(2)
                .extracting(FakeServer.Received::body)
                .containsOnly(proxy.received().get(0).body());
    }

    static final class Till extends DurableEntity<Till, Long> {
        record Pay(List<Shop.Payment> payments) implements Request<Till, Long> {}

        Till() {
            super(0L);
        }
    }

    private static Shop.Mirror.Echo echo() {
        return new Shop.Mirror.Echo(new Shop.Order(List.of(), Optional.empty(), Instant.EPOCH, 1, BigDecimal.ONE));
    }

    @Test
    void the_problem_document_of_a_proxy_leaves_the_outcome_unknown() throws Exception {
        FakeServer proxy = server(problem("about:blank", 503, "not-applied"), reply("1"));

        assertThat(failureOf(counter(proxy.url()).ask(ADD))).isInstanceOf(AskTimeout.class);
    }

    @Test
    void a_problem_of_a_later_release_is_handled_by_its_outcome() throws Exception {
        FakeServer server = server(
                problem("urn:muster:problem:new", 503, "not-applied"),
                problem("urn:muster:problem:new", 503, "unknown"),
                reply("1"));

        assertThat(failureOf(counter(server.url()).ask(ADD))).isInstanceOf(AskTimeout.class);
        assertThat(server.received()).hasSize(2);
    }

    @Test
    void an_ask_is_not_resent_when_a_reused_connection_breaks() throws Exception {
        FakeServer server = server(reply("1"), DROP, reply("2"));
        EntityRef<Counter> counter = counter(server.url());
        counter.await(ADD);

        assertThat(failureOf(counter.ask(ADD))).isInstanceOf(AskTimeout.class);
        assertThat(server.received()).hasSize(2);
    }

    @Test
    void a_truncated_reply_is_not_taken_for_a_shorter_one() throws Exception {
        FakeServer server =
                server(write("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 3\r\n\r\n12")
                        .then(DROP));

        assertThat(failureOf(counter(server.url()).ask(ADD))).isInstanceOf(AskTimeout.class);
    }

    @Test
    void an_http_client_that_would_repeat_a_request_cannot() throws Exception {
        FakeServer server =
                server(write("HTTP/1.1 307 X\r\nLocation: /again\r\nContent-Length: 0\r\n\r\n"), reply("1"));
        HttpClient following = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.ALWAYS)
                .build();

        assertThat(failureOf(
                        counter(builder(server.url()).httpClient(following)).ask(ADD)))
                .isInstanceOf(AskTimeout.class);
        assertThat(server.received()).hasSize(1);
    }

    @Test
    void an_idle_connection_that_the_server_closed_is_replaced() throws Exception {
        FakeServer server = server(reply("1"), reply("2"));
        EntityRef<Counter> counter = counter(server.url());
        counter.await(ADD);
        server.push(Socket::shutdownOutput);
        waitUntil(() -> server.openConnections() == 0);

        assertThat(counter.await(ADD)).isEqualTo(2);
    }

    @Test
    void a_url_that_failed_is_avoided() throws Exception {
        FakeServer failing = server(problem(ProblemType.UNAVAILABLE));
        EntityRef<Counter> counter = counter(failing.url(), server(reply("1")).url());

        for (int i = 0; i < 5; i++) {
            counter.await(ADD);
        }

        assertThat(failing.received()).hasSize(1);
    }

    @Test
    void an_ask_to_a_frozen_node_times_out_and_closes_its_connection() throws Exception {
        FakeServer frozen = server(reply("1"), FREEZE);
        EntityRef<Counter> counter = counter(frozen.url());
        counter.await(ADD);

        assertThat(failureOf(counter.ask(ADD, Duration.ofMillis(700)))).isInstanceOf(AskTimeout.class);
        waitUntil(() -> frozen.openConnections() == 0);
    }

    @Test
    void once_retries_transient_failures_with_the_same_headers() throws Exception {
        FakeServer server = server(
                DROP,
                respond(502, "text/html", ""),
                problem(ProblemType.TIMEOUT),
                problem(ProblemType.WRITE_FAILED),
                reply("1"));
        EntityRef<Counter> counter = counter(server.url() + "/a", server.url() + "/b", server.url() + "/c");

        assertThat(counter.once("k", Instant.parse("2020-01-31T09:30:00Z")).await(ADD))
                .isEqualTo(1);
        assertThat(server.received())
                .hasSize(5)
                .allSatisfy(request -> assertThat(request.headers())
                        .containsEntry("Idempotency-Key", "k")
                        .containsEntry("Idempotency-First-Tried", "2020-01-31T09:30:00Z"));
    }

    @Test
    void once_leaves_a_frozen_node() throws Exception {
        MusterClient.Builder builder =
                builder(server(FREEZE).url(), server(reply("1")).url());

        assertThat(counter(builder.attemptTimeout(Duration.ofMillis(200)))
                        .once("k")
                        .await(ADD))
                .isEqualTo(1);
    }

    @Test
    void a_reused_key_is_final_and_its_outcome_is_unknown() throws Exception {
        Throwable failure =
                failureOf(counter(server(DROP, problem(ProblemType.KEY_REUSED)).url())
                        .once("k")
                        .ask(ADD));

        assertThat(failure).isInstanceOfSatisfying(RequestRejected.class, rejected -> {
            assertThat(rejected.reason()).isEqualTo(FailureReason.KEY_REUSED);
            assertThat(rejected.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"FORBIDDEN", "INVALID_REQUEST", "ENTITY_FAILED", "UNSERIALIZABLE"})
    void a_final_failure_does_not_hide_an_attempt_that_may_have_run(ProblemType type) throws Exception {
        Throwable failure =
                failureOf(counter(server(DROP, problem(type)).url()).once("k").ask(ADD));

        assertThat(failure).isInstanceOf(AskTimeout.class);
        assertThat(failure.getSuppressed()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"OVERLOADED", "UNAVAILABLE", "NOT_EXPOSED"})
    void the_deadline_does_not_hide_an_attempt_that_may_have_run(ProblemType type) throws Exception {
        EntityRef<Counter> counter =
                counter(server(reply("1"), DROP, problem(type)).url());
        counter.await(ADD);

        assertThat(failureOf(counter.once("k").ask(ADD, Duration.ofMillis(500))))
                .isInstanceOf(AskTimeout.class);
    }

    @Test
    void the_answer_of_the_entity_settles_earlier_attempts() throws Exception {
        EntityRef<Counter> counter =
                counter(server(DROP, problem(ProblemType.REJECTED), DROP, problem(ProblemType.KEY_EXPIRED))
                        .url());

        assertThat(failureOf(counter.once("a").ask(ADD))).isInstanceOf(RequestRejected.class);
        assertThat(failureOf(counter.once("b").ask(ADD))).isInstanceOf(RequestForgotten.class);
    }

    @Test
    void a_reply_above_the_limit_is_refused() throws Exception {
        MusterClient.Builder builder = builder(server(reply("123456")).url()).maxResponseBytes(5);

        assertThat(failureOf(counter(builder).once("k").ask(ADD)))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("has run");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "\"text\"", "[1]"})
    void a_reply_that_cannot_be_decoded_is_reported(String body) throws Exception {
        assertThat(failureOf(counter(server(reply(body)).url()).ask(ADD))).isInstanceOf(UnserializableMessage.class);
    }

    @Test
    void headers_are_read_on_the_thread_of_the_caller() throws Exception {
        FakeServer server = server(problem(ProblemType.UNAVAILABLE), reply("1"));

        counter(builder(server.url())
                        .headers(() -> Map.of("X-Thread", Thread.currentThread().getName())))
                .await(ADD);

        assertThat(server.received().get(1).headers())
                .containsEntry("X-Thread", Thread.currentThread().getName());
    }

    @ParameterizedTest
    @ValueSource(strings = {"Authorization", "Host", "idempotency-key"})
    void an_invalid_header_is_refused_without_its_value(String name) throws Exception {
        EntityRef<Counter> counter = counter(builder(refusingUrl()).headers(() -> Map.of(name, "secret\n")));

        assertThat(failureOf(counter.ask(ADD)))
                .isInstanceOf(CallRefused.class)
                .hasNoCause()
                .hasMessageNotContaining("secret");
    }

    @Test
    void calls_above_the_limit_are_refused_until_one_is_canceled() throws Exception {
        FakeServer server = server(FREEZE, reply("1"));
        EntityRef<Counter> counter = counter(builder(server.url()).maxPendingCalls(1));
        CompletableFuture<Long> first = counter.ask(ADD).toCompletableFuture();
        waitUntil(() -> server.received().size() == 1);

        assertThat(failureOf(counter.ask(ADD))).isInstanceOf(Overloaded.class);
        assertThatThrownBy(() -> counter.tell(ADD)).isInstanceOf(Overloaded.class);
        first.cancel(false);
        waitUntil(() -> failureOf(counter.ask(ADD)) == null);
    }

    @Test
    void close_leaves_a_sent_ask_unknown_and_refuses_later_ones() throws Exception {
        FakeServer server = server(FREEZE);
        MusterClient client = builder(server.url()).build();
        EntityRef<Counter> counter = client.entity(Counter.class, "c");
        CompletionStage<Long> sent = counter.once("k").ask(ADD, Duration.ofHours(1));
        waitUntil(() -> server.received().size() == 1);

        client.close();

        assertThat(failureOf(sent)).isInstanceOf(AskTimeout.class);
        assertThat(failureOf(counter.ask(ADD))).isInstanceOf(NotOwner.class);
    }

    @Test
    void a_callback_can_await_another_call() throws Exception {
        EntityRef<Counter> counter = counter(server(reply("1"), reply("2")).url());

        assertThat(counter.ask(ADD).thenApply(first -> counter.await(ADD)))
                .succeedsWithin(PATIENCE)
                .isEqualTo(2L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"shop:8090", "ftp://shop", "http://ann:secret@shop", "http://shop?secret", "http://secret x", ""
            })
    void an_invalid_url_is_refused_without_being_quoted(String url) {
        assertThatThrownBy(() -> MusterClient.builder().urls(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("secret");
    }

    @Test
    void once_needs_an_entity_that_stores_something() throws Exception {
        MusterClient client = closeLater(builder(refusingUrl()).build());

        assertThatThrownBy(() -> client.entity(Shop.Mirror.class, "m").once("k"))
                .isInstanceOf(IllegalStateException.class);
    }
}
