package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.sharding.saga.SagaPhase;
import dev.muster.sharding.saga.SagaProgress;
import dev.muster.sharding.saga.WorkflowState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** One run of a generated workflow, as of its latest commit. A child is named after the operation that starts it. */
final class Run {
    final String name;
    final int level;
    final Graph graph;
    final List<Operation> operations = new ArrayList<>();

    /** The steps that an operator has tried to skip, and for whose effects that operator is then responsible. */
    final Set<String> skippedSteps = new HashSet<>();

    /** The steps whose call an operator has declared to have had no effect, which may be wrong. */
    final Set<String> waivedSteps = new HashSet<>();

    /** The entity's id; null until the start is stored. */
    String id;

    WorkflowState<?> state = WorkflowState.notStarted();
    Instant lastWrite = Instant.MIN;
    boolean isErased;
    boolean isUndoRequested;
    boolean hasMetFirstRelease;
    boolean hasMetLaterRelease;

    Run(String name, int level, Graph graph) {
        this.name = name;
        this.level = level;
        this.graph = graph;
    }

    SagaProgress progress() {
        return state.progress();
    }

    Plan plan() {
        return (Plan) state.currentPlan();
    }

    boolean isDone() {
        return progress().phase() == SagaPhase.DONE;
    }

    boolean isUnfinished() {
        return id != null && !progress().isFinished();
    }

    boolean isFailing() {
        return !progress().undoBecause().isEmpty() || state.flowOrEmpty().detour() != null;
    }

    boolean isOverriddenAt(String step) {
        return skippedSteps.contains(step) || waivedSteps.contains(step);
    }

    /** Returns whether an operator may have skipped a removed step, whose successor the release no longer defines. */
    boolean mayBeRerouted() {
        return graph.change() == Graph.Change.REMOVE && skippedSteps.stream().anyMatch(graph::isAffectedByChange);
    }

    @Override
    public String toString() {
        return name + " " + progress();
    }
}
