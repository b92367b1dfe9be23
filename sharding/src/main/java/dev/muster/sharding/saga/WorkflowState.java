package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a workflow.
 *
 * @param plan with which it was started; null before
 * @param changed the plan with what has come of steps; null as long as nothing was put into it
 * @param startedMillis tells this run from others with the same id
 */
@Wire("Workflow.Run")
public record WorkflowState<P>(@Nullable P plan, @Nullable P changed, long startedMillis, SagaProgress progress) {
    /** That of a workflow which nobody has started. */
    public static <P> WorkflowState<P> notStarted() {
        return new WorkflowState<>(null, null, 0, SagaProgress.NOT_STARTED);
    }

    /** The plan as it is now; null before the start. */
    public @Nullable P currentPlan() {
        return changed == null ? plan : changed;
    }

    /** The same with the plan with which it is started. */
    public WorkflowState<P> withInitialPlan(P initialPlan, long startMillis) {
        return new WorkflowState<>(initialPlan, null, startMillis, progress);
    }

    /** The same workflow later. */
    public WorkflowState<P> withPlanAndProgress(P currentPlan, SagaProgress newProgress) {
        return new WorkflowState<>(plan, currentPlan.equals(plan) ? null : currentPlan, startedMillis, newProgress);
    }

    /** By what a service knows the call of the present step: each attempt has the same, and nothing else has it. */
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
