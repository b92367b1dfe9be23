package dev.muster.sharding;

import dev.muster.sharding.workflow.StepAction;

/**
 * What a step of a {@link Workflow} does, as the step's function returns it: from {@link Workflow#ask}, {@link Workflow#call}, {@link Workflow#callBlocking}, {@link Workflow#pause},
 * {@link Workflow#nothing} or {@link Workflow#refuse}.
 *
 * @param <R> what comes of it
 */
@SuppressWarnings("UnusedTypeParameter") // R ties what a step does to what is kept of it
public final class WorkflowAction<R> {
    private final StepAction action;

    WorkflowAction(StepAction action) {
        this.action = action;
    }

    StepAction action() {
        return action;
    }
}
