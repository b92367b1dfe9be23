package dev.muster.sharding;

import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Instant;

/**
 * How far a {@link Workflow} is.
 *
 * @param phase where it is on the whole
 * @param step the step that it carries out, waits at, or undoes; empty before and after
 * @param since when it came there
 * @param reason what went wrong last at this step, or why it was undone; empty if nothing has gone wrong
 */
@Wire("Workflow.Status")
public record WorkflowStatus(Phase phase, String step, Instant since, String reason) {
    /** Where a workflow is on the whole. */
    @Wire("Workflow.StatusPhase")
    public enum Phase {
        /** Nobody has started it. */
        NEW,
        /** It carries out a step. */
        RUNNING,
        /** It waits for a time, or for somebody to send it something. */
        WAITING,
        /** It undoes what it has done. */
        UNDOING,
        /** A step or compensation keeps failing. It is retried with back-off until it works or an operator steps in: see {@link Workflow#retry}. */
        STUCK,
        /** All steps are done. */
        DONE,
        /** What was done is undone. */
        UNDONE
    }

    /** Whether nothing more will happen. */
    public boolean isOver() {
        return phase == Phase.DONE || phase == Phase.UNDONE;
    }
}
