package dev.muster.sharding;

import static dev.muster.sharding.Scripted.raise;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import dev.muster.sharding.Scripted.Service;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Signals that arrive early or cannot be kept, and releases that change a {@code waitFor} step. */
@Tag("extended")
class WorkflowSignalsTest {
    private final Service quotes = new Service();
    private final AtomicInteger release = new AtomicInteger(1);

    /** Returns a workflow whose {@code keep} function throws for the note "bad" in release 1. */
    private Harness quoting(String noteStep) {
        return new Harness(w -> {
            w.calling("quote", quotes).keep(Plan::plus);
            w.idle("check").keep((plan, none) -> plan.plus(", checked " + plan.text()));
            w.waitFor(noteStep, Note.class)
                    .keep((plan, note) -> release.get() == 1 && note.text().equals("bad")
                            ? raise(new IOException("a bad note"))
                            : plan.plus(", " + note.text()));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_signal_has_the_same_effect_whether_it_arrives_early_or_at_its_step(boolean isEarly) {
        Harness flow = quoting("note");

        if (isEarly) {
            flow.kit.ask(new Note("700")).reply();
        }
        quotes.last().complete("1000");
        if (!isEarly) {
            flow.kit.ask(new Note("700")).reply();
        }

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("1000, checked 1000, 700");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 300})
    void an_early_signal_is_stored_until_its_step_and_counts_once(int nameLength) {
        Harness flow = quoting("n".repeat(nameLength));
        flow.kit.ask(new Note("first")).reply();
        flow.kit.restart();
        flow.kit.advance(Duration.ofSeconds(50));

        assertThat(flow.kit.ask(new Note("first")).rejection()).isPresent();
        assertThat(flow.kit.ask(new Note("second")).rejection()).isPresent();
        quotes.last().complete("9");
        assertThat(flow.text()).isEqualTo("9, checked 9, first");
    }

    @Test
    void an_early_signal_outlasts_a_long_pause() {
        Harness flow = new Harness(w -> {
            w.step("rest", plan -> w.pause(Duration.ofDays(1)));
            w.waitFor("note", Note.class).keep((plan, note) -> plan.plus(note.text()));
        });
        flow.kit.ask(new Note("early")).reply();

        flow.advanceHours(23);
        assertThat(flow.position()).isEqualTo("WAITING rest");
        assertThat(flow.text()).isEmpty();
        flow.advanceHours(1);

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("early");
    }

    @Test
    void an_early_signal_is_deleted_when_the_workflow_is_undone() {
        Harness flow = quoting("note");
        flow.kit.ask(new Note("700")).reply();
        quotes.last().completeExceptionally(new RequestRejected("no quote"));
        flow.kit.advance(Duration.ofSeconds(1));

        flow.kit.advance(Duration.ofMinutes(2));

        assertThat(flow.passivations).as("no reminder has kept it in memory").isEqualTo(1);
        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_signal_that_cannot_be_kept_waits_for_a_release_that_can(boolean isEarly) {
        Harness flow = quoting("note");
        if (isEarly) {
            flow.kit.ask(new Note("bad")).reply();
        }
        quotes.last().complete("9");
        if (!isEarly) {
            flow.kit.ask(new Note("bad")).reply();
        }
        flow.advanceHours(1);
        assertThat(flow.position()).isEqualTo("STUCK note");
        assertThat(flow.status().detail()).contains("a bad note");

        release.set(2);
        flow.kit.restart();
        flow.advanceHours(1);

        assertThat(flow.text()).isEqualTo("9, checked 9, bad");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bad", "\uD83D"})
    void another_signal_replaces_one_that_cannot_be_kept(String result) {
        Harness flow = new Harness(w -> w.waitFor("note", Note.class)
                .keep((plan, note) -> note.text().equals("good")
                        ? plan.plus("good")
                        : result.equals("bad") ? null : new Plan(result)));
        flow.kit.ask(new Note("bad")).reply();
        assertThat(flow.position()).isEqualTo("STUCK note");

        flow.kit.ask(new Note("good")).reply();

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("good");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_signal_that_cannot_be_kept_is_compensated_after_undo_or_the_deadline(boolean isDeadline) {
        Service refunds = new Service();
        Harness flow = new Harness(w -> w.waitFor("payment", Note.class)
                .keep((plan, note) -> raise(new IOException("a bug")))
                .within(Duration.ofSeconds(30))
                .undo(plan -> w.call(refunds::call)));
        flow.kit.ask(new Note("paid")).reply();

        if (isDeadline) {
            flow.kit.advance(Duration.ofSeconds(31));
        } else {
            flow.kit.ask(Scripted.undo("canceled")).reply();
        }

        assertThat(flow.position()).isEqualTo("UNDOING payment");
        refunds.last().complete("refunded");
        assertThat(flow.position()).isEqualTo("UNDONE");
        assertThat(refunds.keys).hasSize(1);
    }

    @Test
    void a_deadline_does_not_complete_a_workflow_whose_last_signal_cannot_be_kept() {
        Harness flow = new Harness(w -> w.waitFor("approval", Note.class)
                .keep((plan, note) -> raise(new IOException("a bad note")))
                .within(Duration.ofSeconds(30)));
        flow.kit.ask(new Note("bad")).reply();

        flow.kit.advance(Duration.ofSeconds(31));

        assertThat(flow.position()).isEqualTo("UNDONE");
    }

    @Test
    void an_early_signal_that_an_older_version_has_already_kept_is_not_awaited_again() {
        Harness flow = quoting("note");
        SagaProgress progress = new SagaProgress(
                SagaPhase.RUNNING,
                "quote",
                AwaitedInput.CALL,
                1,
                0,
                0,
                "",
                false,
                false,
                "",
                List.of(),
                List.of("note"));
        flow.kit.restartFromState(new WorkflowState<>(
                new Plan(""), new Plan("700 "), 0, progress, null, null, null, null, false, 0, null));

        quotes.last().complete("9");

        assertThat(flow.position()).isEqualTo("DONE");
        assertThat(flow.text()).isEqualTo("700 9, checked 700 9");
    }

    /** Release 1 waits for a note, release 2 has retired the step, and release 3 has removed it. */
    private Harness approving() {
        return new Harness(w -> {
            if (release.get() == 1) {
                w.waitFor("note", Note.class);
            } else if (release.get() == 2) {
                w.idle("note");
            }
            w.calling("quote", quotes);
        });
    }

    @Test
    void a_workflow_whose_wait_step_was_replaced_continues_when_it_is_activated() {
        Harness flow = approving();

        release.set(2);
        flow.kit.restart();

        assertThat(flow.position()).isEqualTo("RUNNING quote");
    }

    @Test
    void a_workflow_whose_wait_step_was_replaced_continues_without_any_request() {
        Harness flow = approving();
        flow.advanceHours(1);

        release.set(2);
        flow.advanceHours(23);

        assertThat(quotes.keys).hasSize(1);
    }

    @Test
    void a_workflow_waits_again_when_its_removed_wait_is_restored() {
        Harness flow = approving();
        release.set(3);
        flow.kit.restart();
        flow.advanceHours(1);
        assertThat(flow.position()).isEqualTo("STUCK note");

        release.set(1);
        flow.kit.restart();

        assertThat(flow.position()).isEqualTo("WAITING note");
    }

    @Test
    void the_end_of_a_pause_does_not_stand_in_for_the_signal_that_replaced_it() {
        Harness flow = new Harness(w -> {
            if (release.get() == 1) {
                w.step("review", plan -> w.pause(Duration.ofHours(1)));
            } else {
                w.waitFor("review", Note.class);
            }
        });

        release.set(2);
        flow.kit.restart();
        flow.advanceHours(2);

        assertThat(flow.position()).isEqualTo("WAITING review");
    }
}
