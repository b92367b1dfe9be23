package dev.muster.runtime.generator.graphs;

import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The steps of one generated workflow type, and how the next release changes them.
 *
 * @param steps the steps of the first release
 * @param nextSteps the steps of the next release
 * @param changedIndex the position at which the change applies
 */
record Graph(
        List<Step> steps, List<Step> nextSteps, Change change, int changedIndex, boolean acceptsSignalsBeforeStart) {
    enum Release {
        FIRST,
        NEXT;

        Release other() {
            return this == FIRST ? NEXT : FIRST;
        }
    }

    enum Shape {
        SINGLE,
        PARALLEL,
        FOR_EACH,
        WAIT,
        WAIT_FOR_ANY,
        CHOICE,
        /** Increments the pass in the plan, or refuses once the pass has reached the step's limit. */
        COUNTER,
        /** Chooses its first target until the pass has reached the step's limit, and then its second. */
        LOOP_END
    }

    enum Kind {
        ASK,
        CALL,
        CHILD,
        PAUSE,
        NOTHING;

        /** Returns whether anything outside the workflow can observe the action. */
        boolean hasOutsideEffect() {
            return this != PAUSE && this != NOTHING;
        }
    }

    /**
     * The action of a step, of a branch, or of each item.
     *
     * @param name empty unless it is a branch
     * @param undoKind null if it declares no compensation
     */
    record Task(
            String name,
            Kind kind,
            Kind undoKind,
            boolean keepsResult,
            boolean undoesEvenIfUnknown,
            boolean isConditional,
            int attempts) {
        Task withName(String newName) {
            return new Task(newName, kind, undoKind, keepsResult, undoesEvenIfUnknown, isConditional, attempts);
        }

        Task withoutUndo() {
            return new Task(name, kind, null, keepsResult, false, isConditional, attempts);
        }
    }

    /** One step. Only the generator changes it. */
    static final class Step {
        final String name;

        final List<Task> tasks = new ArrayList<>();
        final List<String> items = new ArrayList<>();
        final List<String> targets = new ArrayList<>();
        final Map<Cause, String> detours = new EnumMap<>(Cause.class);

        /** The target of each type of signal, which is null for the step's usual successor. */
        final Map<Integer, String> signals = new TreeMap<>();

        Shape shape;
        String next;
        Duration deadline;
        int concurrency = Integer.MAX_VALUE;
        int passLimit = Integer.MAX_VALUE;
        boolean isConditional;
        boolean keepsSignal = true;
        boolean isInLoop;
        boolean isRetriedByDetour;
        boolean isRetired;
        boolean startsGrandchild;

        /** Whether this counter begins a round of a loop, as opposed to another try at one step. */
        boolean beginsRound;

        /** Whether this step lies between the end of a loop and its next round. */
        boolean isWayBack;

        Step(String name, Shape shape) {
            this.name = name;
            this.shape = shape;
        }

        Step copy() {
            Step copy = new Step(name, shape);
            copy.tasks.addAll(tasks);
            copy.items.addAll(items);
            copy.targets.addAll(targets);
            copy.detours.putAll(detours);
            copy.signals.putAll(signals);
            copy.next = next;
            copy.deadline = deadline;
            copy.concurrency = concurrency;
            copy.passLimit = passLimit;
            copy.isConditional = isConditional;
            copy.keepsSignal = keepsSignal;
            copy.isInLoop = isInLoop;
            copy.isRetriedByDetour = isRetriedByDetour;
            copy.beginsRound = beginsRound;
            copy.isWayBack = isWayBack;
            return copy;
        }

        boolean isWork() {
            return !tasks.isEmpty() || !signals.isEmpty();
        }

        List<String> explicitTargets() {
            return Stream.of(targets, detours.values(), signals.values(), Collections.singletonList(next))
                    .flatMap(Collection::stream)
                    .filter(Objects::nonNull)
                    .toList();
        }

        void redirect(String from, String to) {
            UnaryOperator<String> replace = target -> from.equals(target) ? to : target;
            next = replace.apply(next);
            targets.replaceAll(replace);
            detours.replaceAll((cause, target) -> replace.apply(target));
            signals.replaceAll((type, target) -> replace.apply(target));
        }

        @Override
        public String toString() {
            return name + " " + shape + (isConditional ? " conditional " : " ") + tasks + " items=" + items.size()
                    + " targets=" + targets + " signals=" + signals + " detours=" + detours + " next=" + next
                    + " within=" + deadline;
        }
    }

    List<Step> stepsOf(Release release) {
        return release == Release.FIRST ? steps : nextSteps;
    }

    /** Returns whether the change alters a step that can leave a loop, which may be a loop in only one release. */
    boolean changesExitOfLoop() {
        Step step = steps.get(changedIndex);
        return List.of(Change.REMOVE, Change.RETIRE, Change.REPLACE_WAIT, Change.DROP_DEADLINE)
                        .contains(change)
                && step.isInLoop
                && !step.isWayBack
                && !step.explicitTargets().isEmpty();
    }

    boolean isChanged(String step, Change kind) {
        return change == kind && step.equals(steps.get(changedIndex).name);
    }

    /** Returns a step, or null if the release has none with this name. */
    Step find(Release release, String name) {
        return stepsOf(release).stream()
                .filter(step -> step.name.equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the steps that can follow a success. */
    List<String> targetsAfterSuccess(Release release, Step step) {
        String usual = successorOf(stepsOf(release), step);
        Set<String> targets = new LinkedHashSet<>(step.targets);
        step.signals.values().forEach(target -> targets.add(target == null ? usual : target));
        return targets.isEmpty() ? List.of(usual) : List.copyOf(targets);
    }

    static String successorOf(List<Step> steps, Step step) {
        int index = steps.indexOf(step) + 1;
        if (step.next != null) {
            return step.next;
        }
        return index < steps.size() ? steps.get(index).name : WorkflowStep.END;
    }
}
