package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.crdt.SessionToken;
import dev.muster.crdt.TooLarge;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.subscription.SubscriptionFailures;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Waiting;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ErrorResponsesTest {
    private static final WebRequest REQUEST = new WebRequest("GET", "/", Map.of(), Map.of(), "");

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "TIMEOUT")
    void a_failure_without_a_code_is_an_internal_error_unless_it_is_an_overload_or_a_reused_key(FailureReason reason) {
        WebResponse response = ErrorResponses.WITHOUT_NODE.of(
                EntityException.of(reason, RequestOutcome.NOT_APPLIED, "secret"), REQUEST, false);

        assertThat(response.status())
                .isEqualTo(reason == FailureReason.OVERLOADED ? 503 : reason == FailureReason.KEY_REUSED ? 422 : 500);
        assertThat(new String(response.body(), UTF_8)).doesNotContain("secret", "outcome");
    }

    @Test
    void a_rejection_with_a_code_is_a_conflict_unless_its_code_is_mapped() {
        Throwable thrown = new CompletionException(RequestRejected.withCode("not-found", "No such order."));

        WebResponse response = ErrorResponses.WITHOUT_NODE.of(thrown, REQUEST, false);

        assertThat(response.status()).isEqualTo(409);
        assertThat(new String(response.body(), UTF_8)).contains("\"code\":\"not-found\"", "No such order.");
        assertThat(new ErrorResponses(Map.of("not-found", 404), () -> false, failure -> false)
                        .of(thrown, REQUEST, false)
                        .status())
                .isEqualTo(404);
    }

    @ParameterizedTest
    @EnumSource
    void a_temporary_failure_invites_a_retry_once_the_handler_has_used_the_key(FailureReason reason) {
        EntityException failure = reason == FailureReason.TIMEOUT
                ? timeout()
                : EntityException.of(reason, RequestOutcome.UNKNOWN, "secret");
        WebRequest request = keyedPost();

        WebResponse response = ErrorResponses.WITHOUT_NODE.of(failure, request, false);

        assertThat(response.status())
                .isIn(
                        SubscriptionFailures.isTemporary(failure)
                                ? List.of(503, 504)
                                : List.of(reason == FailureReason.KEY_REUSED ? 422 : 500));
        assertThat(new String(response.body(), UTF_8)).doesNotContain("secret");
    }

    @Test
    void a_timeout_is_final_if_the_key_is_missing_or_unused() {
        WebRequest missing = post(Map.of());
        assertThat(missing.header("Idempotency-Key")).isEmpty();

        assertThat(List.of(missing, post(Map.of("Idempotency-Key", "k"))))
                .extracting(request -> ErrorResponses.WITHOUT_NODE
                        .of(timeout(), request, false)
                        .status())
                .containsOnly(500);
    }

    @Test
    void the_timeout_of_a_plain_ask_is_final_although_the_route_has_a_key() {
        WebRequest request = keyedPost();
        try (ApplicationKit kit = ApplicationKit.of(Node.named("silent").entity(Silent.class, Silent::new), 1)) {
            EntityRef<Silent> silent = kit.entity(Silent.class, "a");
            Throwable failure = catchThrowable(() -> silent.await(new Silent.Call()));

            assertThat(failure).isInstanceOf(AskTimeout.class);
            assertThat(ErrorResponses.WITHOUT_NODE.of(failure, request, false).status())
                    .isEqualTo(500);
        }
    }

    static final class Silent extends Entity<Silent> {
        record Call() implements Request<Silent, Long> {}

        Silent() {
            Waiting<Long> waiting = new Waiting<>();
            on(Call.class, call -> replyLater(waiting));
        }
    }

    private static WebRequest keyedPost() {
        WebRequest request = post(Map.of("Idempotency-Key", "k"));
        ((RequestHeaders) request.headers()).setProtectedByKey(true);
        return request;
    }

    private static WebRequest post(Map<String, String> headers) {
        return new WebRequest("POST", "/", Map.of(), Map.of(), "", headers);
    }

    private static AskTimeout timeout() {
        return new AskTimeout(new AskTimeout.Circumstances("secret", "Add", Duration.ZERO, "1", null, ""));
    }

    @Test
    void the_message_of_an_illegal_argument_is_not_sent() {
        List<Throwable> failures = List.of(
                catchThrowable(() -> URI.create("https://prices.example/?key=secret&item=green tea")),
                catchThrowable(() -> Integer.parseInt("secret")),
                new TooLarge("key [secret]", 2000, 1024));

        assertThat(failures)
                .extracting(thrown -> ErrorResponses.WITHOUT_NODE.of(thrown, REQUEST, false))
                .allSatisfy(response -> {
                    assertThat(response.status()).isEqualTo(400);
                    assertThat(new String(response.body(), UTF_8)).doesNotContain("secret");
                });
    }

    @Test
    void a_value_that_muster_refuses_gets_its_cause() {
        Map<String, Throwable> failuresByCause = Map.of(
                "the body must be", catchThrowable(() -> Json.parse("true", long.class)),
                "an entity id must have at most", catchThrowable(() -> EntityName.requireValidId("x".repeat(2000))),
                "a valid session token", catchThrowable(() -> SessionToken.parse("?")),
                "at most 1024 bytes", new TooLarge("a key", 2000, 1024));

        failuresByCause.forEach((cause, thrown) -> {
            WebResponse response = ErrorResponses.WITHOUT_NODE.of(thrown, REQUEST, false);
            assertThat(response.status()).isEqualTo(400);
            assertThat(new String(response.body(), UTF_8)).contains(cause);
        });
    }
}
