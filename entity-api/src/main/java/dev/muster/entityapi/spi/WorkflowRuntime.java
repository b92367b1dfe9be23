package dev.muster.entityapi.spi;

import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowDetails;
import dev.muster.sharding.WorkflowResult;
import dev.muster.sharding.WorkflowStatus;
import org.jspecify.annotations.Nullable;

/** The implementation behind one {@link Workflow}. Each {@code on} method handles one of its built-in requests. */
public interface WorkflowRuntime<P> {
    /** Failure and abort reasons are truncated to this number of characters. */
    int MAX_REASON_LENGTH = 500;

    /** The code of the rejection that ends a wait for a workflow that has not been started or has been erased. */
    String UNKNOWN_CODE = "unknown-workflow";

    /** Handles the outcomes of steps. */
    interface Inputs {
        Effect<Void> onStepDeadline(int stepTurn);

        Effect<Void> onOrigin(WorkflowOrigin origin);

        Effect<Void> onCallCompleted(String tag, int failuresAtCallStart, String failure, boolean isRejected);

        Effect<Void> onChildEnded(String childId, boolean isUndone, String reason, String code, int textOffset);
    }

    /** Handles the interventions of an operator or a parent. */
    interface Repairs {
        Effect<WorkflowStatus> onRetry();

        Effect<WorkflowStatus> onSkip(String step, @Nullable String target);

        Effect<WorkflowStatus> onUndo(String reason);

        Effect<WorkflowStatus> onUndoAssumingNoEffect(String step, String reason);

        Effect<Void> onUndoByParent(String reason, boolean mayComplete);
    }

    Inputs inputs();

    Repairs repairs();

    P plan();

    WorkflowStatus status();

    WorkflowDetails details();

    RepairPreview previewRepairs();

    /** Continues the current step after an activation. */
    void resume();

    Effect<WorkflowStatus> onStart(P plan);

    Effect<P> onRun(P plan);

    Effect<Void> onStartAsChild(P plan, String parentType, String parentId, int depth);

    Effect<WorkflowStatus> onAwaitEnd();

    Effect<WorkflowResult<P>> onAwaitResult();

    Effect<Void> onSignal(Request<?, ?> signal);

    Effect<Void> onReleasedByParent();

    Effect<Void> onWakeup(int turn);

    Effect<Void> onForget();
}
