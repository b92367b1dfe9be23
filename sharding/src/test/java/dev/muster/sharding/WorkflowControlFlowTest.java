package dev.muster.sharding;

import static dev.muster.sharding.Scripted.raise;
import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import dev.muster.workflows.saga.WorkflowState;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests conditions, jumps, choices, loops and the transitions that follow a failure. */
@Tag("extended")
class WorkflowControlFlowTest {
    private final Service bank = new Service();
    private final Service refunds = new Service();
    private final AtomicBoolean isNewRelease = new AtomicBoolean();

    private static WorkflowStep<Plan, Void> marking(Scripted workflow, String name) {
        return workflow.idle(name).keep((plan, none) -> plan.plus(name));
    }

    private Harness depositingWithDetours() {
        return new Harness(w -> {
            w.step("deposit", plan -> w.ask(Purse.class, "p", new Purse.Deposit(5)))
                    .within(ofSeconds(10))
                    .onTimeout("late")
                    .onRefused("refused")
                    .next(END);
            marking(w, "late").next(END);
            marking(w, "refused");
        });
    }

    @Test
    void a_loop_can_count_its_pauses_in_the_plan() {
        Harness flow = new Harness(w -> w.step("rest", plan -> w.pause(ofSeconds(10)))
                .keep((plan, none) -> plan.plus("x"))
                .next("rest"));

        flow.kit.advance(ofSeconds(35));

        assertThat(flow.text()).isEqualTo("xxx");
    }

    @Test
    void a_step_whose_condition_is_false_is_neither_run_nor_compensated() {
        Harness flow = new Harness(w -> {
            w.calling("charge", bank).when(plan -> false).undo(plan -> w.call(refunds::call));
            w.step("sell", plan -> w.refuse("sold out"));
        });

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(bank.keys).isEmpty();
        assertThat(refunds.keys).isEmpty();
    }

    @Test
    void a_condition_is_not_checked_again_once_the_call_may_have_taken_effect() {
        Harness flow = new Harness(w -> w.calling("charge", bank).when(plan -> !isNewRelease.get()));
        bank.last().completeExceptionally(new IllegalStateException("lost"));
        flow.kit.advance(Duration.ZERO);

        isNewRelease.set(true);
        flow.kit.advance(ofSeconds(1));
        flow.kit.restart();

        assertThat(flow.position()).isEqualTo("RUNNING charge");
        assertThat(bank.keys).hasSize(3).containsOnly(bank.keys.get(0));
    }

    @ParameterizedTest
    @CsvSource({"true,false", "false,false", "true,true", "false,true"})
    void a_signal_that_arrives_while_the_condition_throws_counts_only_if_the_condition_holds(
            boolean holds, boolean restarts) {
        Harness flow = new Harness(w -> w.waitFor("note", Note.class)
                .when(plan ->
                        isNewRelease.get() ? holds : Scripted.<Boolean, RuntimeException>raise(new LinkageError()))
                .keep((plan, note) -> plan.plus(note.text())));
        flow.kit.ask(new Note("kept"));
        assertThat(flow.position()).isEqualTo("STUCK note");

        isNewRelease.set(true);
        if (restarts) {
            flow.kit.restart();
        }
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo(holds ? "kept" : "");
    }

    @Test
    void a_jump_passes_over_steps_which_are_then_not_compensated() {
        Harness flow = new Harness(w -> {
            marking(w, "a").next("c");
            marking(w, "b").undo(plan -> w.call(refunds::call));
            w.step("c", plan -> w.refuse("no"));
        });

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(flow.text()).isEqualTo("a");
    }

    @Test
    void a_later_release_does_not_make_a_choice_again() {
        Harness flow = new Harness(w -> {
            w.choose("size", plan -> isNewRelease.get() ? "small" : "large", "small", "large");
            marking(w, "small").next(END);
            w.waitFor("large", Note.class);
        });

        isNewRelease.set(true);
        flow.kit.restart();

        assertThat(flow.position()).isEqualTo("WAITING large");
    }

    @Test
    void a_choice_of_an_undeclared_target_is_stuck_and_cannot_be_skipped() {
        Harness flow = new Harness(w -> {
            w.choose("size", plan -> "huge", "small", END);
            w.idle("small");
            w.idle("huge");
        });

        assertThat(flow.kit.ask(Scripted.skip("size")).rejection().orElseThrow())
                .contains("only that step can choose", "STUCK", "must choose one of [small, ], chose [huge]");
    }

    @ParameterizedTest
    @MethodSource("dev.muster.sharding.WorkflowFaultsTest#throwables")
    void a_condition_or_choice_that_throws_is_stuck_until_it_is_fixed(Throwable thrown) {
        Harness condition = new Harness(w ->
                w.idle("a").when(plan -> isNewRelease.get() || Scripted.<Boolean, RuntimeException>raise(thrown)));
        Harness choice = new Harness(w -> w.choose("a", plan -> isNewRelease.get() ? END : raise(thrown), END));
        assertThat(List.of(condition.position(), choice.position())).containsOnly("STUCK a");

        isNewRelease.set(true);
        condition.kit.advance(ofSeconds(1));
        choice.kit.advance(ofSeconds(1));

        assertThat(List.of(condition.position(), choice.position())).containsOnly("DONE");
    }

    @Test
    void each_pass_has_its_own_key_which_its_attempts_share() {
        Harness flow = new Harness(w -> w.calling("poll", bank).next("poll"));

        for (int pass = 0; pass < 3; pass++) {
            flow.kit.restart();
            bank.last().complete("again");
            flow.kit.advance(Duration.ZERO);
        }

        assertThat(bank.keys.stream().distinct()).hasSize(4);
        assertThat(List.of(0, 2, 4)).allMatch(first -> bank.keys.get(first).equals(bank.keys.get(first + 1)));
        assertThat(flow.kit.ask(Scripted.describeRun()).reply().pass()).isEqualTo(4);
    }

    @Test
    void a_step_that_is_entered_again_after_a_refusal_gets_a_new_key() {
        Harness flow = new Harness(w ->
                w.calling("charge", bank).undo(plan -> w.call(refunds::call)).onRefused("charge"));

        bank.last().completeExceptionally(new RequestRejected("try another card"));

        assertThat(flow.position()).isEqualTo("RUNNING charge");
        assertThat(bank.keys).hasSize(2).doesNotHaveDuplicates();
        assertThat(refunds.keys).isEmpty();
    }

    @Test
    void a_plain_sequence_has_the_keys_of_earlier_versions_and_stores_no_flow() {
        Harness flow = new Harness(w -> {
            w.calling("charge", bank).undo(plan -> w.call(refunds::call));
            w.step("sell", plan -> w.refuse("sold out"));
        });

        bank.last().complete("paid");
        flow.kit.advance(Duration.ZERO);

        String run = "Scripted|w|" + flow.kit.now().toEpochMilli();
        assertThat(bank.keys).containsExactly(keyOf(run + "|RUNNING|charge"));
        assertThat(refunds.keys).containsExactly(keyOf(run + "|UNDOING|charge"));
        assertThat(((WorkflowState<?>) flow.kit.state()).flow()).isNull();
    }

    private static String keyOf(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    @Test
    void a_plain_sequence_runs_each_function_once() {
        List<String> runs = new ArrayList<>();
        Harness flow = new Harness(w -> {
            for (String name : List.of("a", "b", "c")) {
                w.<String>step(name, plan -> {
                            runs.add(name);
                            return w.call(bank::call);
                        })
                        .keep((plan, result) -> {
                            runs.add("keep " + name);
                            return plan;
                        });
            }
        });

        for (int step = 0; step < 3; step++) {
            bank.last().complete("ok");
            flow.kit.advance(Duration.ZERO);
        }

        assertThat(runs).containsExactly("a", "keep a", "b", "keep b", "c", "keep c");
    }

    @Test
    void a_loop_runs_in_constant_space() {
        Harness flow = new Harness(w -> {
            w.forEach("each", plan -> List.of("x", "y"), item -> item, (plan, item) -> w.pause(ofSeconds(1)));
            w.waitFor("note", Note.class).within(ofSeconds(1)).onTimeout("each");
        });
        flow.kit.advance(ofSeconds(220));
        int length = flow.kit.state().toString().length();

        flow.kit.advance(Duration.ofMinutes(3));

        assertThat(flow.kit.ask(Scripted.describeRun()).reply().pass()).isEqualTo(201);
        assertThat(flow.kit.state().toString()).hasSize(length);
    }

    @Test
    void a_loop_that_never_waits_is_stuck_and_can_be_undone() {
        Harness flow = new Harness(w -> w.idle("spin").next("spin"));

        assertThat(flow.status().detail()).contains("a loop has run too many steps without waiting");
        assertThat(flow.kit.ask(Scripted.undo("enough")).reply().isOver()).isTrue();
    }

    @Test
    void loops_of_choices_refusals_and_empty_branches_are_bounded_too() {
        List<Harness> flows = List.of(
                new Harness(w -> w.choose("spin", plan -> "spin", "spin")),
                new Harness(w -> w.step("spin", plan -> w.refuse("no")).onRefused("spin")),
                new Harness(w ->
                        w.parallel("spin", w.branch("a", plan -> w.nothing())).next("spin")));

        assertThat(flows).extracting(Harness::position).containsOnly("STUCK spin");
    }

    @Test
    void a_long_loop_that_never_waits_ends_after_a_backoff() {
        Harness flow = new Harness(w -> {
            marking(w, "x");
            w.choose("more", plan -> plan.text().length() < 600 ? "x" : END, "x", END);
        });

        flow.kit.advance(ofSeconds(1));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).hasSize(600);
    }

    @Test
    void a_rejected_ask_takes_its_detour() {
        Harness flow = depositingWithDetours();

        flow.kit.sent().get(0).fail(new RequestRejected("closed"));

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("refused");
    }

    @Test
    void a_timeout_waits_for_the_ask_and_takes_its_detour_if_that_is_rejected() {
        Harness flow = depositingWithDetours();
        flow.kit.advance(ofSeconds(11));
        assertThat(flow.position()).isEqualTo("RUNNING deposit");

        flow.kit.sent().get(0).fail(new RequestRejected("closed"));

        assertThat(flow.text()).isEqualTo("late");
    }

    @Test
    void an_ask_that_succeeds_after_its_timeout_completes_normally() {
        Harness flow = depositingWithDetours();
        flow.kit.advance(ofSeconds(11));

        flow.kit.sent().get(0).reply(5L);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEmpty();
    }

    @Test
    void an_undo_overrides_a_pending_detour() {
        Harness flow = depositingWithDetours();
        flow.kit.advance(ofSeconds(11));

        flow.kit.ask(Scripted.undo("canceled"));
        flow.kit.sent().get(0).fail(new RequestRejected("closed"));

        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(flow.text()).isEmpty();
    }

    @Test
    void a_detour_whose_target_a_release_has_removed_is_stuck_until_it_is_back() {
        Harness flow = new Harness(w -> {
            WorkflowStep<Plan, String> charge = w.calling("charge", bank).within(ofSeconds(10));
            if (!isNewRelease.get()) {
                charge.onTimeout("late").next(END);
                marking(w, "late");
            }
        });
        flow.kit.advance(ofSeconds(11));
        isNewRelease.set(true);
        flow.kit.restart();
        bank.last().completeExceptionally(new RequestRejected("no"));
        assertThat(flow.position()).isEqualTo("STUCK late");

        isNewRelease.set(false);
        flow.kit.restart();
        flow.kit.advance(ofSeconds(1));

        assertThat(flow.text()).isEqualTo("late");
    }

    @Test
    void a_release_can_add_a_step_to_a_running_loop() {
        Harness flow = new Harness(w -> {
            w.waitFor("note", Note.class);
            if (isNewRelease.get()) {
                marking(w, "b");
            }
            marking(w, "a").next("note");
        });
        flow.kit.ask(new Note(""));

        isNewRelease.set(true);
        flow.kit.restart();
        flow.kit.ask(new Note(""));

        assertThat(flow.text()).isEqualTo("aba");
    }

    @Test
    void a_compensation_learns_why_it_runs_and_the_key_of_its_call() {
        List<UndoContext> contexts = new ArrayList<>();
        Harness flow = new Harness(w -> {
            w.calling("charge", bank).undoWith((plan, why) -> {
                contexts.add(why);
                return w.nothing();
            });
            w.waitFor("note", Note.class).within(ofSeconds(5));
        });

        bank.last().complete("paid");
        flow.kit.advance(ofSeconds(5));

        assertThat(contexts)
                .containsExactly(new UndoContext(
                        UndoContext.Cause.TIMED_OUT, "note", "the step [note] was not done in time", bank.keys.get(0)));
    }

    @Test
    void a_waiting_caller_gets_the_final_plan() {
        Harness flow = new Harness(w -> w.calling("charge", bank).keep(Plan::plus));
        Outcome<WorkflowResult<Plan>> result = flow.kit.ask(Scripted.awaitResult());

        bank.last().complete("receipt");
        flow.kit.advance(Duration.ZERO);

        assertThat(result.reply()).isEqualTo(new WorkflowResult<>(flow.status(), new Plan("receipt")));
    }
}
