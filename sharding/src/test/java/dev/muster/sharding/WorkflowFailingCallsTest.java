package dev.muster.sharding;

import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests the ways out of a call that keeps failing. */
class WorkflowFailingCallsTest {
    private final Service bank = new Service();
    private final Service refunds = new Service();
    private final Service releases = new Service();
    private final AtomicBoolean isRefusing = new AtomicBoolean();

    /** Holds stock and then charges, with two attempts. Only a detour leads to the step "invoice". */
    private Harness order(Consumer<WorkflowStep<Plan, String>> options) {
        return new Harness(w -> {
            w.idle("hold").undo(plan -> w.call(releases::call));
            options.accept(w.<String>step("charge", plan -> isRefusing.get() ? w.refuse("no") : w.call(bank::call))
                    .retry(2, ofSeconds(1))
                    .undo(plan -> w.call(refunds::call))
                    .next(END));
            w.step("invoice", plan -> w.pause(Duration.ofDays(1)));
        });
    }

    private Harness order() {
        return order(charge -> {});
    }

    private void failAttempt(Harness flow, Throwable failure) {
        bank.last().completeExceptionally(failure);
        flow.kit.advance(ofSeconds(1));
    }

    private void failWithoutEffect(Harness flow) {
        failAttempt(flow, new CallHadNoEffect("connection refused"));
    }

    private void failUnknown(Harness flow) {
        failAttempt(flow, new IOException("connection reset"));
    }

    @Test
    void attempts_without_effect_end_the_step_and_do_not_compensate_it() {
        Harness flow = order();

        failWithoutEffect(flow);
        flow.kit.advance(Duration.ZERO);
        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("UNDOING hold");
        assertThat(bank.keys).hasSize(2);
        assertThat(refunds.keys).isEmpty();
    }

    @Test
    void a_declared_exception_counts_as_no_effect_even_as_a_cause() {
        Harness flow = order(charge -> charge.noEffectOn(ConnectException.class).onRetriesExhausted("invoice"));

        failAttempt(flow, new ConnectException());
        failAttempt(flow, new UncheckedIOException(new ConnectException()));

        assertThat(flow.position()).isEqualTo("WAITING invoice");
    }

    @Test
    void an_attempt_without_effect_does_not_resolve_an_earlier_unknown_one() {
        Harness flow = order(charge -> charge.onRetriesExhausted("invoice"));

        failUnknown(flow);
        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("STUCK charge");
    }

    @Test
    void an_attempt_that_a_restart_interrupted_is_unknown() {
        Harness flow = order();

        flow.kit.restart();
        failWithoutEffect(flow);
        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("STUCK charge");
    }

    @Test
    void a_restart_between_attempts_keeps_the_outcome_known() {
        Harness flow = order();
        bank.last().completeExceptionally(new CallHadNoEffect("connection refused"));
        flow.kit.advance(Duration.ZERO);

        flow.kit.restart();
        flow.kit.advance(ofSeconds(1));
        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("UNDOING hold");
    }

    @Test
    void an_attempt_that_timed_out_is_unknown_whatever_it_reports_later() {
        Harness flow = order();
        flow.kit.advance(ofSeconds(61));

        bank.answers.get(0).completeExceptionally(new CallHadNoEffect("connection refused"));
        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("STUCK charge");
    }

    @Test
    void a_deadline_takes_its_detour_once_the_call_under_way_has_had_no_effect() {
        Harness flow = order(charge -> charge.within(ofSeconds(5)).onTimeout("invoice"));
        flow.kit.advance(ofSeconds(6));
        assertThat(flow.position()).isEqualTo("RUNNING charge");

        failWithoutEffect(flow);

        assertThat(flow.position()).isEqualTo("WAITING invoice");
    }

    @Test
    void exhausted_retries_do_not_take_their_detour_if_the_call_turns_out_to_have_succeeded() {
        Harness flow = order(charge -> charge.onRetriesExhausted("invoice"));
        failUnknown(flow);
        failUnknown(flow);

        flow.kit.ask(Scripted.retry());
        bank.last().complete("paid");

        assertThat(flow.position()).isEqualTo("DONE");
    }

    @Test
    void a_safe_compensation_runs_before_the_detour_although_the_outcome_is_unknown() {
        Harness flow = order(charge -> charge.undoEvenIfUnknown().onRetriesExhausted("invoice"));
        failUnknown(flow);
        failUnknown(flow);
        assertThat(flow.position()).isEqualTo("RUNNING charge");

        refunds.last().complete("refunded");

        assertThat(flow.position()).isEqualTo("WAITING invoice");
        assertThat(releases.keys).isEmpty();
    }

    @Test
    void a_success_that_arrives_after_a_safe_compensation_has_started_is_ignored() {
        Harness flow = order(WorkflowStep::undoEvenIfUnknown);
        flow.kit.ask(Scripted.undo("canceled"));

        bank.last().complete("paid");

        assertThat(flow.position()).isEqualTo("UNDOING charge");
        assertThat(refunds.keys).hasSize(1);
    }

    @Test
    void a_safe_compensation_runs_if_the_step_refuses_after_an_unknown_attempt() {
        Harness flow = order(WorkflowStep::undoEvenIfUnknown);

        isRefusing.set(true);
        failUnknown(flow);

        assertThat(flow.position()).isEqualTo("UNDOING charge");
        assertThat(refunds.keys).hasSize(1);
    }

    @Test
    void an_undo_that_has_to_wait_says_for_what() {
        Harness flow = order();
        failUnknown(flow);

        assertThat(flow.kit.ask(Scripted.undo("canceled")).reply().detail())
                .endsWith("the undo is waiting for the outcome of the call of [charge], which may have taken effect");
        assertThat(releases.keys).isEmpty();
    }

    @Test
    void the_history_records_an_undo_of_a_workflow_that_was_already_aborted() {
        Harness flow = order();
        failUnknown(flow);
        flow.kit.ask(Scripted.undo("canceled")).reply();

        flow.kit.ask(Scripted.undo("ticket 4711")).reply();

        assertThat(flow.kit.ask(Scripted.describeRun()).reply().history())
                .extracting(WorkflowDetails.Event::text)
                .endsWith("undo requested: canceled", "undo requested: ticket 4711");
    }

    @Test
    void an_undo_between_attempts_without_effect_takes_effect_at_once() {
        Harness flow = order();
        bank.last().completeExceptionally(new CallHadNoEffect("connection refused"));

        assertThat(flow.kit.ask(Scripted.undo("canceled")).reply())
                .extracting(WorkflowStatus::step, WorkflowStatus::detail)
                .containsExactly("hold", "canceled");
    }

    @Test
    void assuming_no_effect_compensates_only_the_earlier_steps() {
        Harness flow = order();
        failUnknown(flow);

        flow.kit.ask(Scripted.undoAssumingNoEffect("charge", "checked"));

        assertThat(flow.position()).isEqualTo("UNDOING hold");
        assertThat(refunds.keys).isEmpty();
    }

    @Test
    void assuming_no_effect_is_rejected_unless_that_step_has_an_unknown_outcome() {
        Harness flow = order();
        assertThat(flow.kit.ask(Scripted.undoAssumingNoEffect("charge", "")).rejection())
                .isPresent();
        failUnknown(flow);

        assertThat(flow.kit
                        .ask(Scripted.undoAssumingNoEffect("hold", ""))
                        .rejection()
                        .orElseThrow())
                .contains("has no call with an unknown outcome at the step [hold]");
    }

    @Test
    void an_undo_and_a_skip_compensate_the_unknown_call_too() {
        Harness flow = order();
        failUnknown(flow);
        failUnknown(flow);

        flow.kit.ask(Scripted.undo("canceled"));
        flow.kit.ask(Scripted.skip("charge"));

        assertThat(refunds.keys).hasSize(1);
    }
}
