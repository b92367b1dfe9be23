package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;

/** Where a workflow is on the whole. */
@Wire("Workflow.Phase")
public enum SagaPhase {
    /** Nobody has started it. */
    NEW,
    /** It carries out its steps. */
    RUNNING,
    /** It takes back what it has done, the last step first. */
    UNDOING,
    /** All steps are done. */
    DONE,
    /** Nothing is left of what it had done. */
    UNDONE
}
