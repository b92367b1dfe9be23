package dev.muster.workflows.saga;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.UndoContext.Cause;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Explores every order of inputs to a three-step workflow: messages and calls that succeed, are rejected or fail;
 * successful calls whose reply is lost; deadlines; aborts by an operator; late replies; results that cannot be stored;
 * and step functions that reject a later attempt. The saga is rebuilt from its stored progress after each input.
 */
class SagaTest {
    private static final int MAX_FAILURES = 3;
    /** The second step calls an external service, and the last one has no compensation. */
    private static final StepGraph RULES = new StepGraph(List.of(
            new StepPolicy("a", true, 1, 1, false, StepEdges.NONE, List.of()),
            new StepPolicy("b", true, 2, 1, false, StepEdges.NONE, List.of()),
            new StepPolicy("c", false, 1, 1, false, StepEdges.NONE, List.of())));

    /**
     * The state of a workflow and of its external effects.
     *
     * @param effects the steps that have taken effect and have not been compensated
     */
    private record Moment(SagaProgress progress, Set<String> effects) {
        Moment after(Consumer<Saga> input) {
            Saga saga = new Saga(RULES, progress, 0);
            input.accept(saga);
            if (saga.shouldRunStepFunction()) {
                boolean isCall = saga.progress().step().equals("b");
                saga.onStepActionStarted(isCall ? AwaitedInput.CALL : AwaitedInput.ANSWER, 0);
            }
            return new Moment(saga.progress(), effects);
        }

        Moment with(String effect) {
            Set<String> more = new TreeSet<>(effects);
            more.add(effect);
            return new Moment(progress, more);
        }

        Moment without(String effect) {
            Set<String> less = new TreeSet<>(effects);
            less.remove(effect);
            return new Moment(progress, less);
        }

        boolean isOver() {
            return progress.phase() == SagaPhase.DONE || progress.phase() == SagaPhase.UNDONE;
        }
    }

    private static List<Moment> next(Moment now) {
        SagaProgress at = now.progress();
        int turn = at.turn();
        List<Moment> next = new ArrayList<>();
        next.add(now.after(saga -> saga.onStepSucceeded(turn - 1, 0)));
        next.add(now.after(saga -> saga.onStepRejected(turn - 1, "late", 0)));
        next.add(now.after(saga -> saga.onWakeup(turn - 1, 0)));
        if (now.isOver()) {
            next.add(now.after(saga -> saga.onStepSucceeded(turn, 0)));
            next.add(now.after(saga -> saga.onStepDeadline(turn, "deadline", 0)));
            return next;
        }
        next.add(now.after(saga -> saga.onStepDeadline(turn, "deadline", 0)));
        if (at.phase() == SagaPhase.RUNNING) {
            next.add(now.after(saga -> saga.fail(Cause.REQUESTED, "a person", 0)));
        }
        if (at.awaited() == AwaitedInput.RETRY) {
            next.add(now.after(saga -> saga.onWakeup(turn, 0)));
            next.add(now.after(saga -> {
                saga.onWakeup(turn, 0);
                saga.onRejectedByStepFunction("the function has changed its mind", 0);
            }));
            return next;
        }
        boolean isUndoing = at.phase() == SagaPhase.UNDOING;
        Moment changed = isUndoing ? now.without(at.step()) : now.with(at.step());
        next.add(changed.after(saga -> saga.onStepSucceeded(turn, 0)));
        if (!isUndoing) {
            next.add(changed.after(saga -> saga.onResultNotStored("keep has thrown", true)));
            next.add(changed.after(saga -> saga.onResultNotStored("the plan is too large", false)));
        }
        boolean hasWorked = now.equals(changed);
        if (!hasWorked) {
            next.add(now.after(saga -> saga.onStepRejected(turn, "no", 0)));
        }
        if (at.awaited() == AwaitedInput.CALL) {
            next.add(now.after(saga -> saga.onWakeup(turn, 0)));
            next.add(now.after(saga -> saga.onCallFailed(turn, at.failures(), "lost on the way there", false, 0)));
            next.add(changed.after(saga -> saga.onCallFailed(turn, at.failures(), "lost on the way back", false, 0)));
        }
        return next;
    }

    private static void check(Moment before, Moment now) {
        SagaProgress at = now.progress();
        if (at.phase() == SagaPhase.DONE) {
            assertThat(now.effects()).as("%s", now).containsExactly("a", "b", "c");
        } else if (at.phase() == SagaPhase.UNDONE) {
            assertThat(now.effects()).as("%s", now).isEmpty();
        } else if (at.phase() == SagaPhase.UNDOING) {
            assertThat(now.effects())
                    .as("undoes the last one first, and nothing before that is clear: %s", now)
                    .allMatch(effect -> effect.compareTo(at.step()) <= 0);
        } else {
            assertThat(at.done()).as("%s", now).isSubsetOf(now.effects());
        }
        if (before.isOver()) {
            assertThat(now).isEqualTo(before);
        }
    }

    @Test
    void every_sequence_of_inputs_ends_with_all_steps_completed_or_none() {
        Moment start = new Moment(SagaProgress.NOT_STARTED, new TreeSet<>()).after(saga -> saga.start(0));
        Set<Moment> seen = new HashSet<>(Set.of(start));
        Set<SagaPhase> ends = new TreeSet<>();
        Deque<Moment> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            Moment now = open.remove();
            for (Moment next : next(now)) {
                check(now, next);
                if (next.progress().failures() <= MAX_FAILURES && seen.add(next)) {
                    open.add(next);
                }
            }
            ends.add(now.progress().phase());
        }

        assertThat(ends).containsExactly(SagaPhase.RUNNING, SagaPhase.UNDOING, SagaPhase.DONE, SagaPhase.UNDONE);
        assertThat(seen).hasSizeGreaterThan(100);
    }

    private static SagaProgress at(String step, String... done) {
        return new SagaProgress(
                SagaPhase.RUNNING, step, AwaitedInput.ANSWER, 5, 0, 0, "", false, false, "", List.of(done), List.of());
    }

    private static Saga saga(List<String> names, SagaProgress stored) {
        return new Saga(
                new StepGraph(names.stream()
                        .map(name -> new StepPolicy(name, true, 1, 1000, false, StepEdges.NONE, List.of()))
                        .toList()),
                stored,
                0);
    }

    @Test
    void added_steps_run_only_if_they_follow_the_last_completed_step() {
        Saga saga = saga(List.of("new 1", "a", "new 2", "b"), at("a"));

        saga.onStepSucceeded(5, 0);

        assertThat(saga.progress().step()).isEqualTo("new 2");
    }

    @Test
    void no_step_runs_twice_when_a_release_reorders_the_steps() {
        Saga saga = saga(List.of("b", "a", "c"), at("b", "a"));

        saga.onStepSucceeded(5, 0);

        assertThat(saga.progress().step()).isEqualTo("c");
    }

    @Test
    void a_removed_step_can_be_skipped() {
        Saga saga = saga(List.of("a", "c"), at("b", "a"));

        saga.onStepSucceeded(5, 0);

        assertThat(saga.progress().step()).isEqualTo("c");
    }

    @Test
    void the_backoff_doubles_up_to_half_an_hour() {
        Saga saga = saga(List.of("a"), at("a"));
        saga.onUserCodeFailed("a bug");
        assertThat(saga.backoffMillis()).isEqualTo(1000);
        for (int failure = 0; failure < 100; failure++) {
            saga.onUserCodeFailed("a bug");
        }

        assertThat(saga.backoffMillis()).isEqualTo(1_800_000);
    }
}
