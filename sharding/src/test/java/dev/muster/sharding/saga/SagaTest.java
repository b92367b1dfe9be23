package dev.muster.sharding.saga;

import static org.assertj.core.api.Assertions.assertThat;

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
 * Tries all orders in which things can happen to a workflow of three steps: messages and calls that work, are refused or fail, calls that have worked
 * though nobody hears of it, deadlines, people who want it undone, answers that come late, results that cannot be kept, and functions that refuse on a later attempt. After each input it starts again from what is stored.
 */
class SagaTest {
    private static final int MOST_FAILURES = 3;
    /** The second one calls a service outside; the last one cannot be undone. */
    private static final List<StepRule> RULES =
            List.of(new StepRule("a", true, 1, 1), new StepRule("b", true, 2, 1), new StepRule("c", false, 1, 1));

    /**
     * A workflow and the world around it.
     *
     * @param effects the steps that have had their effect, and have not been undone
     */
    private record Moment(Progress progress, Set<String> effects) {
        Moment after(Consumer<Saga> input) {
            Saga saga = new Saga(RULES, progress);
            input.accept(saga);
            if (saga.isToBegin()) {
                boolean isCall = saga.progress().step().equals("b");
                saga.waitsFor(isCall ? Awaited.CALL : Awaited.ANSWER, 0);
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
            return progress.phase() == Phase.DONE || progress.phase() == Phase.UNDONE;
        }
    }

    private static List<Moment> next(Moment now) {
        Progress at = now.progress();
        int turn = at.turn();
        List<Moment> next = new ArrayList<>();
        next.add(now.after(saga -> saga.worked(turn - 1, 0)));
        next.add(now.after(saga -> saga.refused(turn - 1, "late", 0)));
        next.add(now.after(saga -> saga.due(turn - 1, 0)));
        if (now.isOver()) {
            next.add(now.after(saga -> saga.worked(turn, 0)));
            next.add(now.after(saga -> saga.late(turn, "deadline", 0)));
            return next;
        }
        next.add(now.after(saga -> saga.late(turn, "deadline", 0)));
        if (at.phase() == Phase.RUNNING) {
            next.add(now.after(saga -> saga.giveUp("a person", 0)));
        }
        if (at.awaited() == Awaited.RETRY) {
            next.add(now.after(saga -> saga.due(turn, 0)));
            next.add(now.after(saga -> {
                saga.due(turn, 0);
                saga.declined("the function has changed its mind", 0);
            }));
            return next;
        }
        boolean isUndoing = at.phase() == Phase.UNDOING;
        Moment changed = isUndoing ? now.without(at.step()) : now.with(at.step());
        next.add(changed.after(saga -> saga.worked(turn, 0)));
        if (!isUndoing) {
            next.add(changed.after(saga -> saga.unkept("keep has thrown", true)));
            next.add(changed.after(saga -> saga.unkept("the plan is too large", false)));
        }
        boolean hasWorked = now.equals(changed);
        if (!hasWorked) {
            next.add(now.after(saga -> saga.refused(turn, "no", 0)));
        }
        if (at.awaited() == Awaited.CALL) {
            next.add(now.after(saga -> saga.due(turn, 0)));
            next.add(now.after(saga -> saga.failed(turn, at.failures(), "lost on the way there")));
            next.add(changed.after(saga -> saga.failed(turn, at.failures(), "lost on the way back")));
        }
        return next;
    }

    private static void check(Moment before, Moment now) {
        Progress at = now.progress();
        if (at.phase() == Phase.DONE) {
            assertThat(now.effects()).as("%s", now).containsExactly("a", "b", "c");
        } else if (at.phase() == Phase.UNDONE) {
            assertThat(now.effects()).as("%s", now).isEmpty();
        } else if (at.phase() == Phase.UNDOING) {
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
    void whatever_happens_all_steps_are_done_in_the_end_or_none() {
        Moment start = new Moment(Progress.NONE, new TreeSet<>()).after(saga -> saga.start(0));
        Set<Moment> seen = new HashSet<>(Set.of(start));
        Set<Phase> ends = new TreeSet<>();
        Deque<Moment> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            Moment now = open.remove();
            for (Moment next : next(now)) {
                check(now, next);
                if (next.progress().failures() <= MOST_FAILURES && seen.add(next)) {
                    open.add(next);
                }
            }
            ends.add(now.progress().phase());
        }

        assertThat(ends).containsExactly(Phase.RUNNING, Phase.UNDOING, Phase.DONE, Phase.UNDONE);
        assertThat(seen).hasSizeGreaterThan(100);
    }

    private static Progress at(String step, String... done) {
        return new Progress(
                Phase.RUNNING, step, Awaited.ANSWER, 5, 0, 0, "", false, false, "", List.of(done), List.of());
    }

    private static Saga saga(List<String> names, Progress stored) {
        return new Saga(
                names.stream().map(name -> new StepRule(name, true, 1, 1000)).toList(), stored);
    }

    @Test
    void steps_that_a_release_adds_run_if_they_stand_behind_the_last_one_done() {
        Saga saga = saga(List.of("new 1", "a", "new 2", "b"), at("a"));

        saga.worked(5, 0);

        assertThat(saga.progress().step()).isEqualTo("new 2");
    }

    @Test
    void no_step_runs_twice_when_a_release_has_them_in_another_order() {
        Saga saga = saga(List.of("b", "a", "c"), at("b", "a"));

        saga.worked(5, 0);

        assertThat(saga.progress().step()).isEqualTo("c");
    }

    @Test
    void a_step_that_is_gone_can_be_skipped() {
        Saga saga = saga(List.of("a", "c"), at("b", "a"));

        saga.worked(5, 0);

        assertThat(saga.progress().step()).isEqualTo("c");
    }

    @Test
    void pauses_double_up_to_an_hour() {
        Saga saga = saga(List.of("a"), at("a"));
        saga.blocked("a bug");
        assertThat(saga.pauseMillis()).isEqualTo(1000);
        for (int failure = 0; failure < 100; failure++) {
            saga.blocked("a bug");
        }

        assertThat(saga.pauseMillis()).isEqualTo(3_600_000);
    }
}
