package dev.muster.entityapi.spi;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Instant;

/**
 * Gives the {@link WorkflowRuntime} the parts of its {@link Workflow} that are not accessible outside the API package.
 *
 * <p>The request records have to stay nested in {@code Workflow}. The codec resolves their type parameters through the
 * enclosing class, and their qualified names, such as {@code Workflow.Start}, appear in {@code AskTimeout} and other
 * error messages.
 */
public interface WorkflowHost<W extends Workflow<W, P>, P> {
    EntityRef<W> self();

    /** Returns the workflow's {@code now()}, which a subclass may override. */
    Instant now();

    /** Prepares a write of the workflow's state. The current handler must return this write as its effect. */
    <S> Persisted<S> prepareSave(S state);

    /** Prepares the erasure of the workflow. The current handler must return this write as its effect. */
    Persisted<?> prepareErase();

    /**
     * Creates the reminder request that ends a pause, a backoff or a call's time limit.
     * {@link WorkflowRuntime#onWakeup} handles it.
     */
    Request<W, Void> createWakeupRequest(int stepTurn);

    /**
     * Creates the reminder request that fires at a step's deadline. {@link WorkflowRuntime.Inputs#onStepDeadline}
     * handles it.
     */
    Request<W, Void> createDeadlineRequest(int stepTurn);

    /**
     * Creates the request that reports the end of a call to an external service.
     * {@link WorkflowRuntime.Inputs#onCallCompleted} handles it.
     */
    Request<W, Void> createCallCompletedRequest(
            String tag, int failuresAtCallStart, String failure, boolean isRejected);

    Request<W, ?> createStartRequest(P plan);

    /** Returns the class of the request that starts the workflow and waits for its end. */
    Class<?> runRequestClass();

    /** Creates the request with which a parent fetches the final plan of a child. */
    Request<W, ?> createResultRequest();

    /** Creates the request with which a child reports its end to its parent. */
    Request<W, Void> createChildEndedRequest(
            String childId, boolean isUndone, String reason, String code, int textOffset);

    /** Creates the request with which a parent makes a running or completed child compensate. */
    Request<W, Void> createUndoChildRequest(String reason, boolean mayComplete);

    /** Creates the request with which a parent allows a child to be erased. */
    Request<W, Void> createReleaseChildRequest();
}
