package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;

/** The kind of input that a workflow is waiting for at its current step. The constants are stored by name. */
@Wire("Workflow.Awaited")
public enum AwaitedInput {
    /**
     * No input is expected. If the workflow is at a step, an operator has to intervene, because the step's call must
     * not be repeated automatically or because the next step is open.
     */
    NONE,
    /** The reply to an outbox message. */
    ANSWER,
    /** The result of a call to an external service. */
    CALL,
    /** The end of a pause. */
    TIME,
    /** The signal of a {@code waitFor} step. */
    VALUE,
    /** The end of the backoff before the next attempt. */
    RETRY
}
