package dev.muster.runtime.generator.graphs;

import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The steps of one generated workflow type, and how the next release changes them.
 *
 * @param steps the steps of the first release
 * @param changedIndex the position at which the change applies
 */
record Graph(List<Step> steps, Change change, int changedIndex, boolean acceptsSignalsBeforeStart) {
    enum Release {
        FIRST,
        NEXT,
        /** The next release, but with the step that it has removed. */
        RESTORED
    }

    enum Change {
        ADD,
        /** Swaps a step with the one that follows it. */
        REORDER,
        REMOVE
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
            int attempts) {}

    /** One step. Only the generator changes it. */
    static final class Step {
        final String name;
        final Shape shape;
        final List<Task> tasks = new ArrayList<>();
        final List<String> items = new ArrayList<>();
        final List<String> targets = new ArrayList<>();
        final Map<Cause, String> detours = new EnumMap<>(Cause.class);

        /** The target of each type of signal, which is null for the step's usual successor. */
        final Map<Integer, String> signals = new TreeMap<>();

        String next;
        Duration deadline;
        int concurrency = Integer.MAX_VALUE;
        int passLimit = Integer.MAX_VALUE;
        boolean isConditional;
        boolean keepsSignal = true;
        boolean isInLoop;
        boolean isRetriedByDetour;

        Step(String name, Shape shape) {
            this.name = name;
            this.shape = shape;
        }

        @Override
        public String toString() {
            return name + " " + shape + (isConditional ? " conditional " : " ") + tasks + " items=" + items.size()
                    + " targets=" + targets + " signals=" + signals + " detours=" + detours + " next=" + next
                    + " within=" + deadline;
        }
    }

    List<Step> stepsOf(Release release) {
        List<Step> declared = new ArrayList<>(steps);
        if (release != Release.FIRST && change == Change.ADD) {
            Step added = new Step("added", Shape.SINGLE);
            added.tasks.add(new Task("", Kind.CALL, null, false, false, false, 2));
            declared.add(changedIndex, added);
        } else if (release != Release.FIRST && change == Change.REORDER) {
            Collections.swap(declared, changedIndex, changedIndex + 1);
        } else if (release == Release.NEXT && change == Change.REMOVE) {
            declared.remove(changedIndex);
        }
        return declared;
    }

    /** Returns whether a run that has met the next release may pass a step without running it, or the reverse. */
    boolean isAffectedByChange(String step) {
        return switch (change) {
            case ADD -> step.equals("added");
            case REORDER -> step.equals(steps.get(changedIndex).name) || step.equals(steps.get(changedIndex + 1).name);
            case REMOVE -> step.equals(steps.get(changedIndex).name);
        };
    }

    /** Returns a step of the first release, or null if there is none with this name. */
    Step find(String name) {
        return steps.stream().filter(step -> step.name.equals(name)).findFirst().orElse(null);
    }

    String successorOf(Step step) {
        int index = steps.indexOf(step) + 1;
        if (step.next != null) {
            return step.next;
        }
        return index < steps.size() ? steps.get(index).name : WorkflowStep.END;
    }
}
