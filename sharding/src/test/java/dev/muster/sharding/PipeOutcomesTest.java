package dev.muster.sharding;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Covers that a pipe ends in its result or its failure, whatever happens to its entity meanwhile. */
@Tag("extended")
class PipeOutcomesTest {
    private final List<CompletableFuture<String>> calls = new ArrayList<>();
    private final ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Job.class, () -> new Job(this)), 1);
    private final EntityRef<Job> job = app.entity(Job.class, "a");
    private boolean callsOnActivate;
    private Consumer<Job> onActivate = started -> {};
    private int passivations;

    /** Its state lists the outcomes of its calls. */
    static final class Job extends DurableEntity<Job, String> {
        record Call() implements Request<Job, Void> {}

        record CallAndReply() implements Request<Job, String> {}

        record Ended(String outcome) implements Request<Job, Void> {}

        record Get() implements Request<Job, String> {}

        record Touch() implements Request<Job, Void> {}

        record Crash() implements Request<Job, Void> {}

        record Erase() implements Request<Job, Void> {}

        private final PipeOutcomesTest test;
        private final Waiting<String> callers = new Waiting<>();

        Job(PipeOutcomesTest test) {
            super("");
            this.test = test;
            checkRequests((request, context) -> {
                if (request instanceof Ended) {
                    throw new RequestRejected("only a pipe may send this");
                }
            });
            on(Call.class, call -> {
                call();
                return save(state()).thenDone();
            });
            on(CallAndReply.class, call -> {
                call();
                return replyLater(callers);
            });
            on(Ended.class, ended -> {
                callers.replyAll(ended.outcome());
                return save(state() + ended.outcome()).thenDone();
            });
            on(Get.class, get -> reply(state()));
            on(Touch.class, touch -> save(state()).thenDone());
            on(Crash.class, crash -> {
                throw new IllegalStateException("broken");
            });
            on(Erase.class, erase -> forget().thenDone());
        }

        private void lookUp() {
            pipe(CompletableFuture.completedFuture(true), found -> new Touch());
        }

        private void failAfter(Duration delay, boolean handlerThrows) {
            CompletableFuture<String> call = new CompletableFuture<>();
            test.app.cluster().submitAfter(delay, () -> call.completeExceptionally(new IllegalStateException("down")));
            if (handlerThrows) {
                pipe(call, Ended::new, failure -> new Crash());
            } else {
                pipe(call, Ended::new);
            }
        }

        private void call() {
            CompletableFuture<String> call = new CompletableFuture<>();
            test.calls.add(call);
            pipe(
                    call,
                    Ended::new,
                    failure -> new Ended(
                            failure instanceof EntityException typed
                                    ? typed.outcome().name()
                                    : failure.getMessage()));
        }

        @Override
        protected void onActivate() {
            test.onActivate.accept(this);
            if (test.callsOnActivate) {
                call();
            }
        }

        @Override
        protected void onPassivate() {
            test.passivations++;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    /** Moves the entity's shard, and returns how long that has delayed another request. */
    private Duration move() {
        int before = passivations;
        Instant start = app.now();
        while (passivations == before) {
            app.injectFaults(InjectedFault.HAND_OFF);
            start = app.now();
            app.await(job.ask(new Job.Get(), ofSeconds(60)));
        }
        app.stopFaults();
        app.await(job.ask(new Job.Get(), ofSeconds(60)));
        return Duration.between(start, app.now());
    }

    private Object outcomes() {
        app.advance(ofSeconds(10));
        return app.state(Job.class, "a");
    }

    @Test
    void a_result_and_a_failure_follow_their_entity_without_holding_up_its_moves() {
        job.await(new Job.Call());
        job.await(new Job.Call());

        assertThat(move()).isLessThan(ofSeconds(3));
        move();
        calls.get(0).complete("paid ");
        assertThat(outcomes()).isEqualTo("paid ");
        calls.get(1).completeExceptionally(new IllegalStateException("declined"));

        assertThat(outcomes()).isEqualTo("paid declined");
    }

    @Test
    void a_result_that_is_too_large_to_follow_becomes_a_failure() {
        job.await(new Job.Call());
        move();

        calls.get(0).complete("x".repeat(17 << 20));

        assertThat(outcomes()).isEqualTo("UNKNOWN");
    }

    @Test
    void a_move_waits_for_the_pipe_of_a_keyed_request_instead_of_repeating_it() {
        CompletionStage<String> reply = job.once("key").ask(new Job.CallAndReply(), ofSeconds(60));
        app.advance(Duration.ofMillis(100));
        app.cluster().submitAfter(ofSeconds(8), () -> calls.get(0).complete("paid"));

        move();

        assertThat(app.await(reply)).isEqualTo("paid");
        assertThat(calls).hasSize(1);
    }

    @Test
    void a_keyed_request_that_outlasts_the_stop_deadline_is_forgotten_and_its_result_follows() {
        CompletionStage<String> reply = job.once("key").ask(new Job.CallAndReply(), ofSeconds(60));
        app.advance(Duration.ofMillis(100));

        assertThat(move()).isBetween(ofSeconds(10), ofSeconds(11));
        calls.get(0).complete("late");

        assertThatThrownBy(() -> app.await(reply)).hasCauseInstanceOf(RequestForgotten.class);
        assertThat(outcomes()).isEqualTo("late");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_result_arrives_although_on_activate_has_started_a_pipe_with_the_same_method(boolean moves) {
        job.await(new Job.Call());
        callsOnActivate = true;
        if (moves) {
            assertThat(move()).isLessThan(ofSeconds(3));
        } else {
            job.tell(new Job.Crash());
            job.await(new Job.Get());
        }

        calls.get(0).complete("first ");
        app.advance(ofSeconds(1));
        calls.get(1).complete("second");

        assertThat(outcomes()).isEqualTo("first second");
    }

    @Test
    void an_unrelated_pipe_of_on_activate_does_not_drop_a_result_after_an_outage() {
        onActivate = Job::lookUp;
        job.await(new Job.Call());
        app.cluster().store().setDown(true);

        calls.get(0).complete("paid");
        app.advance(ofSeconds(20));
        app.cluster().store().setDown(false);

        assertThat(outcomes()).isEqualTo("paid");
    }

    @Test
    void a_result_does_not_revive_an_entity_that_was_erased_after_its_move() {
        job.await(new Job.Call());
        move();
        job.await(new Job.Erase());

        calls.get(0).complete("paid");
        app.settle();

        assertThat(app.ids(Job.class)).isEmpty();
    }

    @Test
    void a_result_does_not_reach_a_later_life_of_its_entity() {
        job.await(new Job.Call());
        move();
        job.await(new Job.Erase());
        job.await(new Job.Touch());
        move();

        calls.get(0).complete("paid");

        assertThat(outcomes()).isEqualTo("");
    }

    @Test
    void a_result_of_a_later_life_follows_its_entity() {
        job.await(new Job.Touch());
        job.await(new Job.Erase());
        job.await(new Job.Touch());
        move();
        job.await(new Job.Call());
        move();

        calls.get(0).complete("paid");

        assertThat(outcomes()).isEqualTo("paid");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_keyed_request_gets_the_result_of_its_only_call_after_an_outage(boolean otherWriteFailsFirst) {
        CompletionStage<String> reply = job.once("key").ask(new Job.CallAndReply(), Duration.ofMinutes(2));
        app.advance(Duration.ofMillis(100));
        app.cluster().store().setDown(true);
        if (otherWriteFailsFirst) {
            job.tell(new Job.Touch());
            app.advance(ofSeconds(10));
        }

        calls.get(0).complete("paid");
        app.advance(ofSeconds(30));
        assertThatThrownBy(() -> job.await(new Job.Get())).isInstanceOf(EntityFailed.class);
        app.cluster().store().setDown(false);

        assertThat(app.await(reply)).isEqualTo("paid");
        assertThat(outcomes()).isEqualTo("paid");
        assertThat(calls).hasSize(1);
    }

    @Test
    void a_restart_fails_a_keyed_request_for_good_and_keeps_the_result_of_its_call() {
        CompletionStage<String> reply = job.once("key").ask(new Job.CallAndReply(), ofSeconds(60));
        app.advance(Duration.ofMillis(100));

        job.tell(new Job.Crash());
        EntityException failure = (EntityException) app.await(reply.handle((value, thrown) -> thrown));
        move();
        calls.get(0).complete("paid");

        assertThat(failure.outcome()).isEqualTo(RequestOutcome.UNKNOWN);
        assertThat(outcomes()).isEqualTo("paid");
        assertThatThrownBy(() -> job.once("key").await(new Job.CallAndReply()))
                .isInstanceOf(RequestForgotten.class)
                .hasMessageContaining("outcome is unknown");
        assertThat(calls).hasSize(1);
    }

    @Test
    void a_result_whose_failed_write_was_stored_takes_effect_once_and_its_key_keeps_the_reply() {
        var unused = job.once("key").ask(new Job.CallAndReply(), Duration.ofMinutes(1));
        app.advance(Duration.ofMillis(100));

        loseResponseOf(() -> calls.get(0).complete("paid"));

        assertThat(outcomes()).isEqualTo("paid");
        assertThat(job.once("key").await(new Job.CallAndReply())).isEqualTo("paid");
        assertThat(calls).hasSize(1);
    }

    @Test
    void a_result_follows_its_entity_after_a_write_whose_outcome_was_unknown() {
        callsOnActivate = true;
        job.await(new Job.Get());
        callsOnActivate = false;
        loseResponseOf(() -> job.tell(new Job.Touch()));
        app.advance(ofSeconds(10));
        move();

        calls.get(0).complete("paid");

        assertThat(outcomes()).isEqualTo("paid");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_entity_backs_off_if_each_start_adds_several_pipes_that_make_it_fail(boolean handlerThrows) {
        AtomicInteger starts = new AtomicInteger();
        onActivate = started -> {
            starts.incrementAndGet();
            started.failAfter(Duration.ofMillis(100), handlerThrows);
            started.failAfter(Duration.ofMillis(230), handlerThrows);
        };

        job.await(new Job.Touch());
        app.advance(ofSeconds(5));
        onActivate = started -> {};

        assertThat(starts).hasValueBetween(3, 10);
    }

    @Test
    void an_unhandled_failure_of_an_earlier_instance_does_not_restart_the_current_one() {
        AtomicInteger starts = new AtomicInteger();
        onActivate = started -> {
            if (starts.incrementAndGet() == 1) {
                started.failAfter(ofSeconds(5), false);
            }
        };
        job.await(new Job.Touch());

        job.tell(new Job.Crash());
        app.advance(ofSeconds(10));
        job.await(new Job.Touch());

        assertThat(starts).hasValue(2);
    }

    /** Starts a short outage between the commit of the action's write and its response. */
    private void loseResponseOf(Runnable action) {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        app.cluster().store().addChangeListener((type, id, version, isErasure) -> {
            if (isFirst.getAndSet(false)) {
                app.cluster().store().setDown(true);
            }
        });
        action.run();
        app.advance(ofSeconds(3));
        app.cluster().store().setDown(false);
    }

    @Test
    void results_outlast_an_outage_of_the_store() {
        for (int call = 0; call < 3; call++) {
            job.await(new Job.Call());
        }
        app.cluster().store().setDown(true);

        calls.get(0).complete("a"); // Its write fails.
        calls.get(1).complete("b"); // It is queued behind that write.
        app.advance(ofSeconds(20));
        calls.get(2).complete("c"); // It arrives while the entity is down.
        app.advance(ofSeconds(20));
        app.cluster().store().setDown(false);

        assertThat(outcomes()).isEqualTo("abc");
    }
}
