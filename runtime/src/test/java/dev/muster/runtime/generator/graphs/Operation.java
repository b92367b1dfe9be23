package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;

/** One task of one workflow run for one item in one pass, and what the outside world has seen of it. */
final class Operation {
    final String id;
    final Run run;
    final Step step;
    final Task task;
    final int pass;
    final int round;
    final String item;

    boolean isEvaluated;
    boolean hasArrived;
    boolean isAnswered;
    boolean isRefused;
    boolean isCompensated;
    int failedAttempts;

    /** The position of its effect among all effects; zero if it has had none. */
    int effectNumber;

    /** The idempotency key of its call; null until that arrives. */
    String key;

    /** The workflow that it has started; null until that is stored. */
    Run child;

    Operation(String id, Run run, Step step, Task task, String item, int pass, int round) {
        this.item = item;
        this.round = round;
        this.id = id;
        this.run = run;
        this.step = step;
        this.task = task;
        this.pass = pass;
    }

    static String idOf(String run, Step step, Task task, String item, int pass) {
        return run + "." + step.name + task.name() + item + "#" + pass;
    }

    /** Returns the name by which an operator refers to it. */
    String path() {
        return step.name + ((task.name() + item).isEmpty() ? "" : "/" + task.name() + item);
    }

    /** Returns whether its effect stands, although a release that the run has met declares how to reverse it. */
    boolean needsCompensation() {
        boolean mayLackUndo = run.graph.isChanged(step.name, Change.REMOVE_UNDO) && run.releases.contains(Release.NEXT);
        return isInEffect() && (child != null || (task.undoKind() != null && !mayLackUndo));
    }

    /** Returns whether it has taken effect and has not been reversed. */
    boolean isInEffect() {
        return child == null ? effectNumber > 0 && !isCompensated : child.isDone();
    }

    @Override
    public String toString() {
        return id + " " + task.kind() + (isInEffect() ? " in effect" : "") + (isCompensated ? " compensated" : "");
    }
}
