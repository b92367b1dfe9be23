package dev.muster.sharding.workflow;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.saga.WorkflowState;
import java.time.Instant;

/**
 * Gives the {@link WorkflowRunner} the parts of its {@link Workflow} that are not accessible outside the API package.
 *
 * <p>The request records stay nested in {@code Workflow}, because the codec resolves their type parameters through the
 * enclosing class, and because its name is part of theirs in {@code AskTimeout} and in error messages.
 */
public interface WorkflowHost<W extends Workflow<W, P>, P> {
    Class<?> workflowClass();

    EntityRef<W> self();

    /** Returns the workflow's {@code now()}, which a subclass may override. */
    Instant now();

    /** Begins a write of the state. The current handler must return it as its effect. */
    Persisted<WorkflowState<P>> prepareSave(WorkflowState<P> state);

    /** Begins to erase the workflow. The current handler must return this as its effect. */
    Persisted<WorkflowState<P>> prepareErase();

    /** Creates the request that is handled by {@link WorkflowRunner#onWakeup}. */
    Request<W, Void> createWakeupRequest(int stepTurn);

    /** Creates the request that is handled by {@link WorkflowRunner#onStepDeadline}. */
    Request<W, Void> createDeadlineRequest(int stepTurn);

    /** Creates the request that is handled by {@link WorkflowRunner#onCallCompleted}. */
    Request<W, Void> createCallCompletedRequest(
            int stepTurn, int failuresAtCallStart, String failure, boolean isRejected);
}
