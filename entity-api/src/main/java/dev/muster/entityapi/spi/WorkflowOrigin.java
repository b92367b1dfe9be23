package dev.muster.entityapi.spi;

import dev.muster.sharding.Wire;

/**
 * What rate limits need to know about the outermost workflow of a call. A child gets it from its parent. The component
 * names are part of the storage format.
 *
 * @param run is the same for a workflow and all its descendants, and rarely for any other
 * @param sinceMillis when the work began, in epoch milliseconds
 * @param deadlineMillis the earliest deadline of the enclosing steps, or 0 if they have none
 * @param timeoutMillis the length of that deadline
 */
@Wire("Workflow.Origin")
public record WorkflowOrigin(long run, long sinceMillis, long deadlineMillis, long timeoutMillis) {
    public boolean hasDeadline() {
        return deadlineMillis != 0;
    }

    public WorkflowOrigin since(long millis) {
        return new WorkflowOrigin(run, millis, deadlineMillis, timeoutMillis);
    }
}
