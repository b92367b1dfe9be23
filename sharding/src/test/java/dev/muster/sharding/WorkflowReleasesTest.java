package dev.muster.sharding;

import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import dev.muster.workflows.saga.WorkflowState;
import java.net.ConnectException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a release, a rollback or a skip never sends a workflow along an edge that nobody chose. */
@Tag("extended")
class WorkflowReleasesTest {
    private final Service bank = new Service();
    private final Service refunds = new Service();
    private boolean isNew;
    private boolean isRemovalDeclared;

    private static WorkflowStep<Plan, Void> marking(Scripted workflow, String name) {
        return workflow.idle(name).keep((plan, none) -> plan.plus(name));
    }

    private static WorkflowStep<Plan, Void> resting(Scripted workflow, String name) {
        return workflow.<Void>step(name, plan -> workflow.pause(ofSeconds(10))).keep((plan, none) -> plan.plus(name));
    }

    private void switchRelease(Harness flow) {
        isNew = !isNew;
        flow.kit.restart();
    }

    private Harness amendingWhenTheLoopIsRetired() {
        Harness flow = new Harness(w -> {
            w.waitFor("review", Note.class);
            w.choose("check", plan -> isNew ? "pay" : "amend", "pay", isNew ? END : "amend");
            resting(w, "amend").next("review");
            w.calling("pay", bank);
        });
        flow.kit.ask(new Note(""));
        switchRelease(flow);
        return flow;
    }

    @Test
    void a_retired_loop_does_not_pass_over_a_review() {
        Harness flow = amendingWhenTheLoopIsRetired();

        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("STUCK amend");
        assertThat(flow.status().detail()).contains("the loop of [review]");
        assertThat(flow.kit.ask(Scripted.skip("amend")).rejection()).isPresent();
        assertThat(flow.kit.ask(Scripted.skip("amend", "review")).reply().step())
                .isEqualTo("review");
        assertThat(bank.keys).isEmpty();
    }

    @Test
    void a_retired_loop_is_noticed_in_a_state_from_an_earlier_version() {
        Harness flow = amendingWhenTheLoopIsRetired();
        WorkflowState<?> state = (WorkflowState<?>) flow.kit.state();
        flow.kit.restartFromState(
                new WorkflowState<>(new Plan(""), null, 0, state.progress(), null, null, null, null, false, 0, null));

        flow.kit.ask(Scripted.skip("amend"));

        assertThat(flow.position()).isEqualTo("STUCK amend");
    }

    @Test
    void a_rollback_resolves_an_open_step_and_keeps_a_signal_that_arrived_meanwhile() {
        Harness flow = amendingWhenTheLoopIsRetired();
        flow.advanceHours(1);
        flow.kit.ask(new Note(""));

        switchRelease(flow);

        assertThat(flow.position()).isEqualTo("WAITING amend");
        assertThat(flow.text()).isEqualTo("amend");
    }

    @Test
    void a_step_that_is_moved_behind_the_workflow_is_not_missed() {
        Harness flow = new Harness(
                w -> (isNew ? List.of("c", "a", "b") : List.of("a", "b", "c")).forEach(name -> resting(w, name)));
        switchRelease(flow);
        flow.advanceHours(1);
        assertThat(flow.status().detail()).contains("would miss [c]");

        flow.kit.ask(Scripted.skip("a", "c"));
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("acb");
    }

    @Test
    void a_step_that_is_moved_within_a_loop_does_not_run_twice_in_one_round() {
        Harness flow = new Harness(w -> {
            w.idle("month");
            (isNew ? List.of("b", "a") : List.of("a", "b")).forEach(name -> resting(w, name));
            w.waitFor("tick", Note.class).next("month");
        });
        flow.kit.advance(ofSeconds(15));

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("STUCK b");
        assertThat(flow.text()).isEqualTo("ab");
    }

    @Test
    void the_last_round_of_a_removed_loop_runs_all_its_steps() {
        Harness flow = new Harness(w -> {
            resting(w, "a");
            marking(w, "b").next(isNew ? END : "a");
        });
        flow.kit.advance(ofSeconds(15));

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.text()).isEqualTo("abab");
    }

    @Test
    void a_choice_that_is_reached_again_follows_its_stored_decision() {
        Harness flow = new Harness(w -> {
            if (isNew) {
                resting(w, "wait");
            }
            w.choose("method", plan -> isNew ? "invoice" : "card", "invoice", "card");
            marking(w, "invoice").next(END);
            marking(w, "card");
            if (!isNew) {
                resting(w, "wait");
            }
        });

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("cardwait");
    }

    @Test
    void a_removed_step_on_a_side_path_is_skipped_to_its_own_successor() {
        Harness flow = new Harness(w -> {
            marking(w, "submit");
            if (!isNew) {
                w.choose("review", plan -> "decline", "pay", "decline");
                resting(w, "decline").next(END);
            }
            w.calling("pay", bank);
        });
        switchRelease(flow);

        flow.kit.ask(Scripted.skip("decline"));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(bank.keys).isEmpty();
    }

    @Test
    void a_removed_step_that_jumped_over_an_alternative_is_not_skipped_into_it() {
        Harness flow = new Harness(w -> {
            marking(w, "order");
            if (!isNew) {
                resting(w, "charge").next(END);
            }
            marking(w, "invoice");
        });
        switchRelease(flow);

        flow.kit.ask(Scripted.skip("charge"));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("order");
    }

    /** Completes a charge that only the first release can refund, and undoes the workflow in the second one. */
    private Harness undoingWithoutTheRefund(String shape) {
        Harness flow = new Harness(w -> {
            switch (shape) {
                case "step" -> refundable(w, w.calling("pay", bank));
                case "branch" -> w.parallel("pay", refundable(w, w.branch("card", plan -> w.call(bank::call))));
                default -> {
                    ForEachStep<Plan, String, String> items =
                            w.forEach("pay", plan -> List.of("card"), item -> item, (plan, item) -> w.call(bank::call));
                    if (!isNew) {
                        items.undo((plan, item) -> w.call(refunds::call));
                    }
                }
            }
            w.waitFor("review", Note.class);
        });
        bank.last().complete("paid");
        flow.kit.advance(ofSeconds(1));
        switchRelease(flow);
        flow.kit.ask(Scripted.undo("canceled"));
        return flow;
    }

    private WorkflowStep<Plan, String> refundable(Scripted workflow, WorkflowStep<Plan, String> step) {
        if (!isNew) {
            return step.undo(plan -> workflow.call(refunds::call));
        }
        return isRemovalDeclared ? step.undo(plan -> workflow.nothing()) : step;
    }

    @ParameterizedTest
    @CsvSource({"step", "branch", "item"})
    void a_removed_undo_makes_the_workflow_stuck_until_it_is_restored(String shape) {
        Harness flow = undoingWithoutTheRefund(shape);
        assertThat(flow.position()).isEqualTo("STUCK pay");
        assertThat(flow.status().detail()).contains("has no undo for [pay", "undo(plan -> nothing())");

        switchRelease(flow);
        flow.kit.ask(Scripted.retry());
        refunds.last().complete("refunded");
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(refunds.keys).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"step", "branch", "item"})
    void an_operator_can_skip_a_removed_undo(String shape) {
        Harness flow = undoingWithoutTheRefund(shape);

        flow.kit.ask(Scripted.skip("pay"));

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void an_undo_that_does_nothing_declares_the_removal() {
        isRemovalDeclared = true;

        Harness flow = undoingWithoutTheRefund("step");

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void a_step_that_completes_after_the_removal_of_its_undo_needs_none() {
        Harness flow = new Harness(w -> {
            refundable(w, w.calling("pay", bank));
            w.waitFor("review", Note.class);
        });
        switchRelease(flow);
        bank.last().complete("paid");
        flow.kit.advance(ofSeconds(1));

        flow.kit.ask(Scripted.undo("canceled"));

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void a_step_is_not_retried_after_a_release_has_removed_its_unfinished_compensation() {
        Harness flow = new Harness(w -> {
            WorkflowStep<Plan, String> charge =
                    w.calling("charge", bank).within(ofSeconds(5)).onTimeout("charge");
            if (!isNew) {
                charge.undo(plan -> w.call(refunds::call)).undoEvenIfUnknown();
            }
        });
        flow.kit.advance(ofSeconds(6));

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("STUCK charge");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void a_refused_step_that_is_reached_again_follows_its_stored_failure_transition() {
        Harness flow = new Harness(w -> {
            if (isNew) {
                resting(w, "wait");
            }
            w.calling("charge", bank).onRefused("invoice").next(END);
            marking(w, "invoice");
            if (!isNew) {
                resting(w, "wait");
            }
        });
        bank.last().completeExceptionally(new RequestRejected("expired"));
        flow.kit.advance(ofSeconds(1));

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(bank.keys).hasSize(1);
    }

    @Test
    void a_step_that_is_moved_during_the_pause_before_a_retry_is_not_missed() {
        Harness flow = new Harness(w -> {
            if (isNew) {
                marking(w, "screen");
            }
            w.step("charge", plan -> w.refuse("busy")).onRefused("later");
            if (!isNew) {
                marking(w, "screen");
            }
            marking(w, "ship").next(END);
            resting(w, "later").next("charge");
        });

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.status().detail()).contains("would miss [screen]");
    }

    @Test
    void a_step_that_replaces_a_wait_checks_its_own_condition() {
        Harness flow = new Harness(w -> {
            if (isNew) {
                w.calling("pay", bank).when(plan -> false);
            } else {
                w.waitFor("pay", Note.class);
            }
        });

        switchRelease(flow);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(bank.keys).isEmpty();
    }

    @Test
    void a_failing_condition_does_not_delay_an_undo_if_a_later_step_acts_anyway() {
        Harness flow = new Harness(w -> {
            w.calling("quote", bank);
            w.idle("insure").when(plan -> plan.text().charAt(0) == 'y');
            w.calling("ship", bank);
        });
        flow.kit.ask(Scripted.undo("canceled"));

        bank.last().complete("5");

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void a_step_that_an_earlier_version_was_compensating_is_tried_again() {
        Harness flow = new Harness(w -> w.calling("charge", bank)
                .undo(plan -> w.call(refunds::call))
                .undoEvenIfUnknown()
                .within(ofSeconds(5))
                .onTimeout("charge"));
        flow.kit.advance(ofSeconds(6));
        WorkflowState<?> state = (WorkflowState<?>) flow.kit.state();
        flow.kit.restartFromState(new WorkflowState<>(
                new Plan(""), null, 0, state.progress(), state.flow(), state.history(), null, null, false, 0, null));

        refunds.last().complete("refunded");

        assertThat(flow.position()).isEqualTo("RUNNING charge");
        assertThat(bank.keys).hasSize(2);
    }

    @Test
    void a_skip_to_the_reminder_of_an_approval_does_not_approve() {
        Harness flow = new Harness(w -> {
            w.waitFor("approval", Note.class).within(ofSeconds(10)).onTimeout("remind");
            w.calling("pay", bank).next(END);
            marking(w, "remind").next("approval");
        });

        flow.kit.ask(Scripted.skip("approval", "remind"));

        assertThat(flow.position()).isEqualTo("WAITING approval");
        assertThat(flow.text()).isEqualTo("remind");
    }

    @Test
    void a_condition_on_the_result_of_a_skipped_step_does_not_cancel_an_abort() {
        Harness flow = new Harness(w -> {
            w.calling("stock", bank).keep(Plan::plus).retry(1, ofSeconds(1));
            w.idle("ship").when(plan -> !plan.text().isEmpty());
        });
        flow.advanceHours(1);

        flow.kit.ask(Scripted.skip("stock"));

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void steps_of_a_loop_that_are_swapped_by_their_edges_are_neither_repeated_nor_missed() {
        for (int seconds : List.of(5, 15)) {
            isNew = false;
            Harness flow = new Harness(w -> {
                w.idle("month").next(isNew ? "b" : "a");
                resting(w, "a").next(isNew ? "tick" : "b");
                resting(w, "b").next(isNew ? "a" : "tick");
                w.waitFor("tick", Note.class).next("month");
            });
            flow.kit.advance(ofSeconds(seconds));

            switchRelease(flow);
            flow.advanceHours(1);

            assertThat(flow.position()).isEqualTo(seconds == 5 ? "STUCK a" : "STUCK b");
        }
    }

    @Test
    void a_wait_keeps_the_result_of_its_condition() {
        Harness flow = new Harness(w -> w.waitFor("review", Note.class).when(plan -> !isNew));

        switchRelease(flow);
        flow.advanceHours(72);

        assertThat(flow.position()).isEqualTo("WAITING review");
    }

    @Test
    void a_dropped_deadline_does_nothing_until_a_rollback_declares_it_again() {
        Harness flow = new Harness(w -> {
            WorkflowStep<Plan, Note> pickup = w.waitFor("pickup", Note.class);
            if (!isNew) {
                pickup.within(ofSeconds(10)).onTimeout(END);
            }
        });
        switchRelease(flow);
        flow.advanceHours(1);
        assertThat(flow.position()).isEqualTo("WAITING pickup");

        switchRelease(flow);
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
    }

    @Test
    void an_extended_deadline_applies_to_a_waiting_workflow() {
        Harness flow = new Harness(w -> w.waitFor("pickup", Note.class).within(ofSeconds(isNew ? 100 : 10)));
        switchRelease(flow);
        flow.kit.advance(ofSeconds(99));
        assertThat(flow.position()).isEqualTo("WAITING pickup");

        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void a_retired_step_is_compensated_only_in_workflows_that_ran_it() {
        Consumer<Scripted> steps = w -> {
            w.calling("fee", bank).when(plan -> !isNew).undo(plan -> w.call(refunds::call));
            w.step("book", plan -> w.refuse("sold out"));
        };
        Harness earlier = new Harness(steps);
        switchRelease(earlier);

        bank.last().complete("paid");

        assertThat(earlier.position()).isEqualTo("UNDOING fee");
        assertThat(new Harness(steps).position()).isEqualTo("UNDONE");
        assertThat(refunds.keys).hasSize(1);
    }

    private Harness chargingAfterTheDeadline() {
        Harness flow = new Harness(w -> {
            if (!isNew) {
                marking(w, "reserve");
            }
            WorkflowStep<Plan, String> charge = w.calling("charge", bank).within(ofSeconds(3));
            if (!isNew) {
                charge.onTimeout("reserve");
            }
            w.waitFor("confirm", Note.class);
            if (isNew) {
                marking(w, "reserve");
            }
        });
        flow.kit.advance(ofSeconds(5));
        return flow;
    }

    @Test
    void a_failure_transition_that_a_late_success_cancels_does_not_end_the_round() {
        Harness flow = chargingAfterTheDeadline();
        bank.last().complete("paid");
        assertThat(flow.position()).isEqualTo("WAITING confirm");
        switchRelease(flow);

        flow.kit.ask(new Note(""));

        assertThat(flow.position()).isEqualTo("STUCK confirm");
        assertThat(flow.text()).isEqualTo("reserve");
    }

    @Test
    void a_stored_failure_transition_ends_the_round_although_a_release_has_removed_it() {
        Harness flow = chargingAfterTheDeadline();
        switchRelease(flow);
        flow.status();

        bank.last().completeExceptionally(new RequestRejected("declined"));
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.text()).isEqualTo("reservereserve");
    }

    @ParameterizedTest
    @CsvSource({"before, each", "in flight, pay", "between attempts, pay", "after, pay"})
    void a_workflow_runs_either_an_unreachable_step_or_its_replacement(String position, String expected) {
        Harness flow = new Harness(w -> {
            w.step("rest", plan -> w.pause(ofSeconds(10)));
            if (isNew) {
                w.<String, Void>forEach("pay each", plan -> List.of("each"), item -> item, (plan, item) -> w.nothing())
                        .keep((plan, item, none) -> plan.plus(item))
                        .next("confirm");
            }
            w.calling("pay", bank).noEffectOn(ConnectException.class).keep(Plan::plus);
            w.waitFor("confirm", Note.class);
        });
        flow.kit.advance(ofSeconds(position.equals("before") ? 0 : 10));
        if (position.equals("between attempts")) {
            bank.last().completeExceptionally(new ConnectException());
        } else if (position.equals("after")) {
            bank.last().complete("pay");
        }
        flow.kit.advance(ofSeconds(0));

        switchRelease(flow);
        flow.kit.advance(ofSeconds(10));
        bank.answers.forEach(answer -> answer.complete("pay"));
        flow.kit.ask(new Note(""));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo(expected);
    }

    @Test
    void a_conditional_decision_is_refused_unless_it_names_the_next_step() {
        assertThatThrownBy(() -> withConditionalDecision(false))
                .hasMessageContainingAll("[audit] of Scripted selects the next step", "continue at [pay]");
        assertThat(withConditionalDecision(true).text()).isEqualTo("pay");
    }

    private Harness withConditionalDecision(boolean hasNext) {
        return new Harness(w -> {
            WorkflowStep<Plan, ?> review =
                    w.waitForAny("audit", w.signal(Note.class).next(END)).when(plan -> false);
            if (hasNext) {
                review.next("pay");
            }
            marking(w, "pay");
        });
    }

    @Test
    void a_skipped_step_that_never_ran_is_not_compensated() {
        Harness flow = new Harness(w -> {
            w.step("fee", plan -> null).undo(plan -> w.call(refunds::call));
            w.step("book", plan -> w.refuse("sold out"));
        });

        flow.kit.ask(Scripted.skip("fee"));

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(refunds.keys).isEmpty();
    }

    @Test
    void a_late_success_completes_the_workflow_if_no_later_step_would_act() {
        Harness flow = new Harness(w -> {
            w.idle("withdraw").undo(plan -> w.call(refunds::call));
            w.calling("deposit", bank).within(ofSeconds(1));
            w.choose("channel", plan -> isNew ? "mail" : "broken", "mail", END);
            w.calling("mail", bank).when(plan -> false);
        });
        flow.kit.advance(ofSeconds(2));
        bank.last().complete("deposited");
        assertThat(flow.position()).isEqualTo("STUCK deposit");

        switchRelease(flow);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(refunds.keys).isEmpty();
    }
}
