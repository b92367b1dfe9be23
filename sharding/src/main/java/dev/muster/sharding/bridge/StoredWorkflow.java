package dev.muster.sharding.bridge;

import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.runner.WorkflowStatuses;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One stored workflow.
 *
 * @param isAdvancing whether it is unfinished and has not begun to compensate, even if an undo has been requested
 * @param isReadable whether this release can decode its plan
 * @param actions the paths of the current step or of its branches in progress, unless they are being compensated
 * @param compensations the paths of those that are
 * @param isSkipped whether an operator has already skipped the current step or one of its branches
 */
public record StoredWorkflow(
        String id,
        WorkflowStatus status,
        boolean isAdvancing,
        boolean isReadable,
        List<String> actions,
        List<String> compensations,
        boolean isSkipped) {
    /** Decodes a value from the durable state store. Returns empty if it is unreadable and does not count as stuck. */
    public static Optional<StoredWorkflow> decode(
            StoredEntityInspector inspector, WorkflowGraph graph, String id, Object stored) {
        return decode(
                inspector,
                name -> graph.steps().stream().anyMatch(step -> step.name().equals(name)),
                id,
                stored);
    }

    public static Optional<StoredWorkflow> decode(
            StoredEntityInspector inspector, Predicate<String> isDeclaredStep, String id, Object stored) {
        WorkflowState<?> state;
        try {
            state = (WorkflowState<?>) inspector.decodeState(id, stored);
        } catch (Exception unreadable) { // Upcasts and the plan's constructor are user code and may throw anything.
            return inspector
                    .findUnreadableStatus(stored, unreadable)
                    .map(stuck -> new StoredWorkflow(id, stuck, false, false, List.of(), List.of(), false));
        }
        WorkflowStatus status = WorkflowStatuses.statusOf(state, isDeclaredStep);
        return Optional.of(new StoredWorkflow(
                id,
                status,
                state.progress().phase() == SagaPhase.RUNNING,
                true,
                pathsIn(SagaPhase.RUNNING, state),
                pathsIn(SagaPhase.UNDOING, state),
                state.currentDecisions().isSkipped()));
    }

    private static List<String> pathsIn(SagaPhase phase, WorkflowState<?> state) {
        return state.activities()
                .filter(run -> run.phase() == phase)
                .map(SagaProgress::step)
                .toList();
    }
}
