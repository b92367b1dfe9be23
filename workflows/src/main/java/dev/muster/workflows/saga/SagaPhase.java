package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;

/**
 * The states of the {@link Saga} state machine. The constants are stored by name, and each has a counterpart of the
 * same name in {@code WorkflowStatus.Phase}.
 */
@Wire("Workflow.Phase")
public enum SagaPhase {
    /** The workflow has not been started. */
    NEW,
    /** The workflow is executing its steps. */
    RUNNING,
    /** The workflow is compensating its completed steps in reverse order. */
    UNDOING,
    /** All steps have completed. */
    DONE,
    /** All compensations have completed. */
    UNDONE
}
