package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** One run of a generated workflow, as of its latest commit. A child is named after the operation that starts it. */
final class Run {
    final String name;
    final int level;
    final Graph graph;
    final List<Operation> operations = new ArrayList<>();

    /** The requests of operators, without those that were rejected. */
    final List<Repair> repairs = new ArrayList<>();

    /** The releases that have been running while it was unfinished. */
    final Set<Release> releases = EnumSet.noneOf(Release.class);

    /** The paths of the steps and branches whose call or message has been stored as started. */
    final Set<String> attemptedPaths = new HashSet<>();

    /** The steps at which it has stayed for longer than the running release allowed. */
    final Set<String> overdueSteps = new HashSet<>();

    /** The entity's id; null until the start is stored. */
    String id;

    WorkflowState<?> state = WorkflowState.notStarted();
    Instant lastWrite = Instant.MIN;
    boolean isErased;
    boolean isUndoRequested;
    boolean hasFailed;
    int callCount;

    /** A request of an operator. It may be delayed, so it is known only to apply within a range of passes. */
    static final class Repair {
        final boolean isSkip;

        /** The step or branch for whose effect the operator vouches, perhaps wrongly; empty for a plain undo. */
        final String path;

        /** The step that a skip names; null if it names none. */
        final String target;

        /** The pass in which it was sent. */
        int firstPass;

        /** The pass in which its reply arrived, if one has. */
        int lastPass = Integer.MAX_VALUE;

        Repair(boolean isSkip, String path, String target) {
            this.isSkip = isSkip;
            this.path = path;
            this.target = target;
        }

        boolean covers(String other) {
            return other.equals(path) || other.startsWith(path + "/");
        }

        boolean mayApplyIn(int pass) {
            return firstPass <= pass && pass <= lastPass;
        }

        @Override
        public String toString() {
            return (isSkip ? "skip " : "undo ") + path + " to " + target + " in " + firstPass + ".." + lastPass;
        }
    }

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

    /** Returns whether an operator has vouched for an operation, which must have been the latest one at its path. */
    boolean isOverridden(Operation operation) {
        return repairs.stream()
                .anyMatch(repair -> repair.covers(operation.path())
                        && operation.pass <= repair.lastPass
                        && operations.stream()
                                .noneMatch(later -> later.hasArrived
                                        && later.pass > operation.pass
                                        && later.pass <= repair.firstPass
                                        && later.path().equals(operation.path())));
    }

    Stream<Repair> skipsOf(String path) {
        return repairs.stream().filter(repair -> repair.isSkip && repair.covers(path));
    }

    /** Returns whether the status asks an operator to name the next step. */
    boolean needsTarget() {
        return progress().isStuck() && progress().trouble().contains("name the next step");
    }

    List<SagaProgress> activities() {
        return state.activities().toList();
    }

    @Override
    public String toString() {
        return name + " " + graph.change() + " of s" + graph.changedIndex() + " " + releases + repairs + " "
                + progress();
    }
}
