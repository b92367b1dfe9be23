package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a workflow entity. The component names are part of the storage format.
 *
 * @param plan the plan with which the workflow was started; null before the start
 * @param changed the plan including the results of steps; null while it equals the initial plan
 * @param startedMillis the start time in epoch milliseconds, which distinguishes this run from earlier, erased runs
 *     with the same id
 * @param progress the current step and its status
 */
@Wire("Workflow.Run")
public record WorkflowState<P>(@Nullable P plan, @Nullable P changed, long startedMillis, SagaProgress progress) {
    public static <P> WorkflowState<P> notStarted() {
        return new WorkflowState<>(null, null, 0, SagaProgress.NOT_STARTED);
    }

    /** Returns the plan including the results of steps, or null before the start. */
    public @Nullable P currentPlan() {
        return changed == null ? plan : changed;
    }

    public WorkflowState<P> withInitialPlan(P initialPlan, long startMillis) {
        return new WorkflowState<>(initialPlan, null, startMillis, progress);
    }

    /** Returns a copy with the given plan and progress. A plan that equals the initial one is not stored twice. */
    public WorkflowState<P> withPlanAndProgress(P currentPlan, SagaProgress newProgress) {
        return new WorkflowState<>(plan, currentPlan.equals(plan) ? null : currentPlan, startedMillis, newProgress);
    }

    /**
     * Returns the idempotency key of the current step's call. It is the same for every attempt, and differs between
     * workflows, between runs with the same id, between steps, and between a step and its compensation.
     */
    public String idempotencyKey(String typeName, String workflowId) {
        String text = String.join(
                "|",
                typeName,
                workflowId,
                Long.toString(startedMillis),
                progress.phase().name(),
                progress.step());
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
