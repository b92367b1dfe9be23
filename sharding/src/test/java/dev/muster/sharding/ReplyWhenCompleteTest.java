package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplyWhenCompleteTest {
    private final List<CompletableFuture<String>> calls = new ArrayList<>();
    private final ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Desk.class, () -> new Desk(calls)), 1);
    private final EntityRef<Desk> desk = app.entity(Desk.class, "d");

    static final class Desk extends DurableEntity<Desk, String> {
        record Call() implements Request<Desk, String> {}

        record Echo(String text) implements Request<Desk, String> {}

        record Forward(String text) implements Request<Desk, String> {}

        record Delegate() implements Request<Desk, Void> {}

        record Count() implements Request<Desk, Integer> {}

        record Crash() implements Request<Desk, Void> {}

        private int requests;

        Desk(List<CompletableFuture<String>> calls) {
            super("");
            on(Call.class, call -> {
                calls.add(new CompletableFuture<>());
                return replyWhenComplete(calls.get(calls.size() - 1));
            });
            on(Echo.class, echo -> replyWhenComplete(CompletableFuture.completedFuture(echo.text())));
            on(
                    Forward.class,
                    forward -> replyWhenComplete(entity(Desk.class, "other").ask(new Echo(forward.text()))));
            on(
                    Delegate.class,
                    delegate -> save("").thenSend(entity(Desk.class, "other"), new Call())
                            .thenDone());
            onReply(Call.class, (call, result) -> save(result).thenDone());
            on(Count.class, count -> reply(++requests));
            on(Crash.class, crash -> {
                throw new IllegalStateException("broken");
            });
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    private CompletionStage<String> call(@Nullable String key) {
        Duration timeout = Duration.ofMinutes(1);
        CompletionStage<String> reply = key == null
                ? desk.ask(new Desk.Call(), timeout)
                : desk.once(key).ask(new Desk.Call(), timeout);
        app.advance(Duration.ofSeconds(10));
        return reply;
    }

    private EntityException failureOf(CompletionStage<String> ask) {
        return (EntityException) app.await(ask.handle((reply, failure) -> failure));
    }

    @Test
    void each_caller_gets_the_result_of_its_own_stage() {
        CompletionStage<String> first = call(null);
        CompletionStage<String> second = call(null);

        calls.get(1).complete("second");
        assertThat(app.await(second)).isEqualTo("second");
        calls.get(0).complete("first");

        assertThat(app.await(first)).isEqualTo("first");
    }

    @Test
    void the_stage_may_be_complete_already_or_be_an_ask() {
        assertThat(desk.await(new Desk.Forward("plain"))).isEqualTo("plain");
        assertThat(desk.once("k").await(new Desk.Echo("keyed"))).isEqualTo("keyed");
    }

    @Test
    void a_keyed_request_starts_its_work_once_and_its_reply_survives_a_restart() {
        CompletionStage<String> first = call("k");
        calls.get(0).complete("result");
        assertThat(app.await(first)).isEqualTo("result");

        app.restart();

        assertThat(app.await(call("k"))).isEqualTo("result");
        assertThat(calls).hasSize(1);
    }

    @Test
    void an_outbox_message_gets_the_result() {
        desk.await(new Desk.Delegate());
        app.advance(Duration.ofSeconds(10));

        calls.get(0).complete("result");
        app.settle();

        assertThat(app.state(Desk.class, "d")).isEqualTo("result");
        assertThat(calls).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_rejection_reaches_the_caller_with_its_code(boolean hasKey) {
        CompletionStage<String> reply = call(hasKey ? "k" : null);

        calls.get(0).completeExceptionally(RequestRejected.withCode("sold-out", "none left"));

        assertThat(failureOf(reply)).hasMessage("none left").isInstanceOfSatisfying(RequestRejected.class, rejected -> {
            assertThat(rejected.code()).contains("sold-out");
            assertThat(rejected.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED);
        });
    }

    @Test
    void a_rejection_with_an_unknown_outcome_is_not_passed_on_as_a_definite_one() {
        CompletionStage<String> reply = call(null);

        calls.get(0).completeExceptionally(RequestRejected.withCode("lost", "no reply", RequestOutcome.UNKNOWN));

        assertThat(failureOf(reply).outcome()).isEqualTo(RequestOutcome.UNKNOWN);
    }

    @Test
    void another_failure_fails_only_its_own_request() {
        desk.await(new Desk.Count());
        CompletionStage<String> failing = call(null);
        CompletionStage<String> other = call(null);

        calls.get(0).completeExceptionally(new IOException("unreachable"));
        assertThat(failureOf(failing)).isInstanceOf(EntityFailed.class).hasMessageContaining("unreachable");
        calls.get(1).complete("result");

        assertThat(app.await(other)).isEqualTo("result");
        assertThat(desk.await(new Desk.Count())).isEqualTo(2);
    }

    @Test
    void a_keyed_request_is_not_run_again_after_its_stage_has_failed() {
        CompletionStage<String> first = call("k");

        calls.get(0).completeExceptionally(new IOException("unreachable"));

        assertThat(failureOf(first)).isInstanceOf(RequestForgotten.class);
        assertThat(failureOf(call("k"))).isInstanceOf(RequestForgotten.class);
        assertThat(calls).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_outcome_is_unknown_if_the_entity_restarts_first(boolean hasKey) {
        CompletionStage<String> reply = call(hasKey ? "k" : null);

        desk.tell(new Desk.Crash());
        EntityException failure = failureOf(reply);
        calls.get(0).complete("late");
        app.settle();

        assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
        assertThat(calls).hasSize(1);
    }

    @Test
    void the_entity_kit_returns_the_result() {
        EntityKit<Desk> kit = EntityKit.of(() -> new Desk(calls), "d");

        assertThat(kit.ask(new Desk.Echo("hello")).reply()).isEqualTo("hello");
    }
}
