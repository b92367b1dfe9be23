package dev.muster.sharding;

import static dev.muster.sharding.Scripted.raise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Named.named;

import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whatever the user's code does, a workflow counts the failure, shows the reason and can be repaired. */
@Tag("extended")
class WorkflowFaultsTest {
    private final Service bank = new Service();
    private final Service refunds = new Service();
    private final AtomicBoolean isBroken = new AtomicBoolean(true);

    private static final class Unprintable extends RuntimeException {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new IllegalStateException("no message");
        }
    }

    static List<Named<Throwable>> throwables() {
        return List.of(
                named("a linkage error", new NoClassDefFoundError("Renderer")),
                named("a checked exception", new IOException("the disk is full")),
                named("an error of the virtual machine", new OutOfMemoryError("the array is too large")),
                named("an emoji at the cut", new IllegalStateException("😀".repeat(400))),
                named("an emoji one further", new IllegalStateException("x" + "😀".repeat(400))),
                named("half an emoji", new IllegalStateException("\uD83D is cut")),
                named("a message that throws", new Unprintable()));
    }

    static List<Named<String>> unstorableTexts() {
        return List.of(
                named("too large", "x".repeat(WireCodec.MAX_VALUE_BYTES + 1)),
                named("no room for a reason", "x".repeat(WireCodec.MAX_VALUE_BYTES - 400)),
                named("not encodable", "\uD83D is cut"),
                named("not decodable", "unreadable"));
    }

    private static void assertStuck(Harness flow, String step, Throwable thrown) {
        assertThat(flow.position()).isEqualTo("STUCK " + step);
        assertThat(flow.status().detail()).contains(thrown.getClass().getName());
    }

    private Plan keepUnlessBroken(Plan plan, Object result) {
        return isBroken.get() ? raise(new LinkageError("a bug")) : plan.plus(result);
    }

    private Harness charging(BiFunction<Plan, String, Plan> keep) {
        return new Harness(w -> {
            w.calling("charge", bank).keep(keep).undo(plan -> w.call(refunds::call));
            w.idle("ship");
        });
    }

    private Harness depositing(BiFunction<Plan, Long, Plan> keep) {
        return new Harness(w -> {
            w.step("deposit", plan -> w.ask(Purse.class, "p", new Purse.Deposit(5)))
                    .keep(keep)
                    .undo(plan -> w.ask(Purse.class, "p", new Purse.Withdraw(5)));
            w.idle("ship");
        });
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void a_step_that_throws_is_stuck_and_the_preceding_call_stays_completed(Throwable thrown) {
        Harness flow = new Harness(w -> {
            w.calling("charge", bank);
            w.<Void>step("render", plan -> raise(thrown));
        });

        bank.last().complete("paid");
        flow.kit.advance(Duration.ofSeconds(1));

        assertStuck(flow, "render", thrown);
        flow.kit.restart();
        assertThat(flow.kit.ask(Scripted.skip("render")).reply().isOver()).isTrue();
        assertThat(bank.keys).hasSize(1);
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void a_call_that_throws_is_a_failed_attempt(Throwable thrown) {
        AtomicInteger attempts = new AtomicInteger();
        Harness flow = new Harness(w -> w.<Void>step(
                        "charge",
                        plan -> w.call(key -> {
                            attempts.incrementAndGet();
                            return raise(thrown);
                        }))
                .retry(2, Duration.ofSeconds(1)));
        assertThat(flow.position()).isEqualTo("RUNNING charge");

        flow.kit.advance(Duration.ofSeconds(2));

        assertStuck(flow, "charge", thrown);
        assertThat(attempts).hasValue(2);
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void a_compensation_that_throws_is_stuck_and_can_be_skipped(Throwable thrown) {
        Harness flow = new Harness(w -> {
            w.idle("hold").undo(plan -> raise(thrown));
            w.step("sell", plan -> w.refuse("sold out"));
        });

        assertStuck(flow, "hold", thrown);
        flow.kit.ask(Scripted.skip("hold"));
        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @ParameterizedTest
    @MethodSource("throwables")
    void a_keep_that_throws_is_stuck_with_the_reason(Throwable thrown) {
        Harness flow = charging((plan, receipt) -> raise(thrown));

        bank.last().complete("paid");

        assertStuck(flow, "charge", thrown);
    }

    @Test
    void a_keep_that_throws_is_retried_with_back_off_and_without_repeating_the_call() {
        AtomicInteger attempts = new AtomicInteger();
        Harness flow = charging((plan, receipt) -> {
            attempts.incrementAndGet();
            return keepUnlessBroken(plan, receipt);
        });
        bank.last().complete("paid");
        flow.advanceHours(1);
        assertThat(attempts).hasValue(12);
        assertThat(flow.passivations).isPositive();

        isBroken.set(false);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("paid");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void a_successful_call_is_not_forgotten_when_its_repetition_is_rejected() {
        Harness flow = charging(this::keepUnlessBroken);
        bank.last().complete("paid");
        flow.status();
        flow.kit.restart();
        flow.kit.advance(Duration.ofSeconds(1));

        bank.last().completeExceptionally(new RequestRejected("already paid"));

        assertThat(flow.position()).isEqualTo("STUCK charge");
        assertThat(flow.status().detail()).contains("already paid");
    }

    @ParameterizedTest
    @MethodSource("unstorableTexts")
    void a_result_that_cannot_be_stored_never_repeats_the_call(String result) {
        Harness flow = charging((plan, receipt) -> new Plan(receipt));

        bank.last().complete(result);
        flow.kit.advance(Duration.ofSeconds(1));
        flow.kit.restart();
        flow.advanceHours(3);

        assertThat(flow.position()).isEqualTo("STUCK charge");
        assertThat(flow.status().detail()).contains("the result of [charge] cannot be stored");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void an_operator_can_repeat_a_call_whose_result_is_lost() {
        Harness flow = charging(Plan::plus);
        bank.last().complete("\uD83D");
        flow.status();
        flow.kit.restart();

        flow.kit.ask(Scripted.retry());
        bank.last().complete("paid");

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(bank.keys).containsExactly(bank.keys.get(0), bank.keys.get(0));
    }

    @Test
    void undo_compensates_a_call_whose_result_cannot_be_kept() {
        Harness flow = charging(this::keepUnlessBroken);
        bank.last().complete("paid");
        flow.status();
        flow.kit.restart();

        flow.kit.ask(Scripted.undo("canceled"));
        refunds.last().complete("refunded");

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void skip_continues_without_a_result_that_cannot_be_kept() {
        Harness flow = charging(this::keepUnlessBroken);
        bank.last().complete("paid");

        flow.kit.ask(Scripted.skip("charge"));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEmpty();
    }

    @Test
    void a_reply_that_cannot_be_kept_survives_a_restart() {
        Harness flow = depositing(this::keepUnlessBroken);
        flow.kit.sent().get(0).reply(5L);
        flow.advanceHours(1);
        flow.kit.restart();
        assertThat(flow.position()).isEqualTo("STUCK deposit");

        isBroken.set(false);
        flow.kit.ask(Scripted.retry());

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("5");
        assertThat(flow.kit.sent()).hasSize(1);
    }

    @Test
    void undo_compensates_an_ask_whose_reply_cannot_be_stored() {
        Harness flow = depositing((plan, balance) -> new Plan("\uD83D"));
        flow.kit.sent().get(0).reply(5L);
        assertThat(flow.status().detail()).contains("the result of [deposit] cannot be stored");

        flow.kit.ask(Scripted.undo("canceled"));
        flow.kit.advance(Duration.ofSeconds(1));
        flow.kit.sent().get(1).reply(0L);

        assertThat(flow.kit.sent().get(1).request()).isEqualTo(new Purse.Withdraw(5));
        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void an_unstorable_plan_after_a_nothing_action_makes_the_workflow_stuck() {
        Harness flow = new Harness(w -> w.idle("derive").keep((plan, none) -> new Plan("\uD83D")));

        assertThat(flow.position()).isEqualTo("STUCK derive");
    }

    @Test
    void blank_or_malformed_reasons_are_sanitized() {
        Harness refused = new Harness(w -> w.step("check", plan -> w.refuse(null)));
        Harness undone = new Harness(w -> w.waitFor("note", Note.class));

        undone.kit.ask(Scripted.undo("cut \uD83D"));

        assertThat(refused.status().detail()).isEqualTo("no reason was given");
        assertThat(undone.status().detail()).isEqualTo("cut \uFFFD");
    }

    @Test
    void a_step_name_that_cannot_be_stored_is_rejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> new Harness(w -> w.idle("\uD83D")));
    }

    @Test
    void an_attempt_that_never_completes_does_not_keep_the_workflow_in_memory() {
        Harness flow = charging(Plan::plus);
        flow.kit.advance(Duration.ofSeconds(61));

        bank.answers.get(1).complete("paid");
        flow.advanceHours(1);

        assertThat(flow.passivations).isEqualTo(1);
        assertThat(flow.position()).isEqualTo("DONE");
    }

    @Test
    void attempts_that_never_complete_do_not_overload_the_workflow() {
        Harness flow = charging(Plan::plus);

        flow.advanceHours(1100);

        assertThat(bank.keys).hasSizeGreaterThan(1000);
        assertThat(flow.position()).isEqualTo("STUCK charge");
    }

    @Test
    void a_late_result_counts_after_the_workflow_was_passivated() {
        Harness flow =
                new Harness(w -> w.calling("charge", bank).keep(Plan::plus).retry(3, Duration.ofHours(2)));
        flow.advanceHours(1);
        assertThat(flow.passivations).isEqualTo(1);

        bank.last().complete("paid");

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("paid");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void the_result_of_a_call_from_before_a_restart_reaches_keep() {
        Harness flow = charging(Plan::plus);
        flow.kit.restart();

        bank.answers.get(0).complete("paid");

        assertThat(flow.text()).isEqualTo("paid");
    }

    @Test
    void a_late_result_does_not_reach_the_next_run_with_the_same_id() {
        Harness flow = charging(Plan::plus);
        flow.kit.advance(Duration.ofSeconds(61));
        bank.last().complete("first");
        flow.kit.ask(Scripted.forget());
        flow.kit.ask(Scripted.start(new Plan("")));

        bank.answers.get(0).complete("first");

        assertThat(flow.position()).isEqualTo("RUNNING charge");
    }

    private Harness callingOnce(BiFunction<Scripted, Plan, WorkflowAction<Long>> afterwards) {
        AtomicBoolean hasCalled = new AtomicBoolean();
        return new Harness(w -> w.<Long>step(
                        "charge",
                        plan -> hasCalled.getAndSet(true)
                                ? afterwards.apply(w, plan)
                                : w.call(key -> CompletableFuture.failedFuture(new TimeoutException())))
                .undo(plan -> w.call(refunds::call)));
    }

    @Test
    void a_step_that_refuses_after_an_unknown_outcome_is_stuck_until_an_operator_compensates_it() {
        Harness flow = callingOnce((w, plan) -> w.refuse("the offer is over"));
        flow.advanceHours(1);
        assertThat(flow.position()).isEqualTo("STUCK charge");
        assertThat(flow.status().detail()).contains("may have succeeded", "the offer is over");

        flow.kit.ask(Scripted.skip("charge"));
        refunds.last().complete("refunded");

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(flow.status().detail()).isEqualTo("the offer is over");
    }

    @Test
    void a_step_that_switches_to_an_ask_after_an_unknown_outcome_is_stuck() {
        Harness flow = callingOnce((w, plan) -> w.ask(Purse.class, "p", new Purse.Withdraw(5)));

        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("STUCK charge");
        assertThat(flow.kit.sent()).isEmpty();
    }
}
