package dev.muster.sharding;

/**
 * Why a compensation of a {@link Workflow} runs. See {@link WorkflowStep#undoWith}.
 *
 * @param cause the kind of failure that started the compensation
 * @param failedStep the step at which that failure happened; empty if the workflow had already completed, or if the
 *     cause is {@link Cause#UNKNOWN}
 * @param reason the text of the rejection, failure or request
 * @param originalKey the idempotency key that the call of the compensated step received. A service can use it to find
 *     the call that it should reverse, or to refuse that call if it arrives later
 */
public record UndoContext(Cause cause, String failedStep, String reason, String originalKey) {
    /** The kinds of failure that start a compensation. */
    @Wire("Workflow.Cause")
    public enum Cause {
        /** An entity, a service, a child workflow or the step function rejected a step. */
        REFUSED,
        /** A step missed its {@linkplain WorkflowStep#within deadline}. */
        TIMED_OUT,
        /** A call used up its {@linkplain WorkflowStep#retry attempts}. */
        RETRIES_EXHAUSTED,
        /** An operator or the application sent {@link Workflow#undo}. */
        REQUESTED,
        /** The workflow is a child, and its parent is compensating the step that started it. */
        PARENT,
        /** The workflow was aborted on a version of Muster that stored only the reason. */
        UNKNOWN
    }
}
