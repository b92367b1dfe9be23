package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowStep;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** How the next release changes one step. A rollback makes the opposite change. */
public enum Change {
    ADD,
    /** Swaps a step with the one that follows it. */
    REORDER,
    /** Removes a step, and leads the edges that end at it to its successor. */
    REMOVE,
    /** Gives a step a condition that is always false. */
    RETIRE,
    /** Leads all edges that follow a success to the end, which makes later steps unreachable. */
    REDIRECT,
    /** Removes the edges that repeat a loop or retry a step. */
    RETIRE_LOOP,
    DROP_DEADLINE,
    EXTEND_DEADLINE,
    REPLACE_WAIT,
    RENAME_BRANCH,
    REORDER_BRANCHES,
    REPLACE_ITEM,
    /** Turns a plain step into a parallel one. */
    RESHAPE,
    REMOVE_UNDO,
    CHANGE_CHILD_TYPE;

    boolean appliesTo(List<Step> steps, int index, int level) {
        Step step = steps.get(index);
        return switch (this) {
            case ADD -> !step.isWayBack && !step.isRetriedByDetour;
            case REORDER ->
                index + 1 < steps.size()
                        && isPlain(step)
                        && isPlain(steps.get(index + 1))
                        && steps.stream()
                                .noneMatch(other -> other.explicitTargets().contains(steps.get(index + 1).name));
            case REMOVE -> steps.size() > 1 && step.isWork();
            case RETIRE -> step.isWork();
            case REDIRECT -> !step.isInLoop && (step.isWork() || step.shape == Shape.CHOICE);
            case RETIRE_LOOP ->
                (step.shape == Shape.LOOP_END && steps.get(index - 1).shape != Shape.COUNTER) || step.isRetriedByDetour;
            case DROP_DEADLINE, EXTEND_DEADLINE -> step.deadline != null;
            case REPLACE_WAIT -> !step.signals.isEmpty();
            case RENAME_BRANCH -> step.shape == Shape.PARALLEL;
            case REORDER_BRANCHES -> step.tasks.size() > 1 || step.items.size() > 1;
            case REPLACE_ITEM -> !step.items.isEmpty();
            case RESHAPE -> step.shape == Shape.SINGLE;
            case REMOVE_UNDO -> step.tasks.stream().anyMatch(task -> task.undoKind() != null);
            case CHANGE_CHILD_TYPE -> level == 0 && step.tasks.stream().anyMatch(task -> task.kind() == Kind.CHILD);
        };
    }

    private static boolean isPlain(Step step) {
        return step.isWork() && step.explicitTargets().isEmpty();
    }

    /** Returns the steps of the next release. */
    List<Step> apply(List<Step> first, int index) {
        List<Step> steps = new ArrayList<>(first.stream().map(Step::copy).toList());
        Step step = steps.get(index);
        switch (this) {
            case ADD -> {
                Step added = new Step("added", Shape.SINGLE);
                added.isInLoop = step.isInLoop;
                added.tasks.add(new Task("", Kind.CALL, null, false, false, false, 2));
                steps.add(index, added);
            }
            case REORDER -> {
                Collections.swap(steps, index, index + 1);
                steps.forEach(other -> other.redirect(step.name, steps.get(index).name));
            }
            case REMOVE -> {
                String successor = Graph.successorOf(steps, step);
                steps.remove(index);
                steps.forEach(other -> other.redirect(step.name, successor));
            }
            case RETIRE -> step.isRetired = true;
            case REDIRECT -> {
                step.next = step.isWork() ? WorkflowStep.END : null;
                step.targets.replaceAll(target -> WorkflowStep.END);
                step.signals.replaceAll((type, target) -> null);
            }
            case RETIRE_LOOP -> {
                step.detours.clear();
                step.targets.replaceAll(target -> first.get(index).targets.get(1));
            }
            case DROP_DEADLINE -> {
                step.deadline = null;
                step.detours.remove(Cause.TIMED_OUT);
            }
            case EXTEND_DEADLINE -> step.deadline = step.deadline.multipliedBy(20);
            case REPLACE_WAIT -> {
                step.shape = Shape.SINGLE;
                step.signals.clear();
                step.tasks.add(new Task("", Kind.NOTHING, null, true, false, false, 1));
            }
            case RENAME_BRANCH, RESHAPE -> {
                step.shape = Shape.PARALLEL;
                step.tasks.set(0, step.tasks.get(0).withName("new"));
            }
            case REORDER_BRANCHES -> {
                Collections.reverse(step.tasks);
                Collections.reverse(step.items);
            }
            case REPLACE_ITEM -> step.items.set(0, "new");
            case REMOVE_UNDO -> step.tasks.replaceAll(Task::withoutUndo);
            case CHANGE_CHILD_TYPE -> step.startsGrandchild = true;
        }
        return steps;
    }
}
