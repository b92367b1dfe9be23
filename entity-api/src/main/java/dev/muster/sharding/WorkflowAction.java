package dev.muster.sharding;

import dev.muster.entityapi.spi.DeclaredAction;

/**
 * The action that a step function or compensation of a {@link Workflow} returns for Muster to perform. Create one with
 * {@link Workflow#ask}, {@link Workflow#call}, {@link Workflow#callBlocking}, {@link Workflow#pause},
 * {@link Workflow#child}, {@link Workflow#nothing} or {@link Workflow#refuse}.
 *
 * @param <R> the type of the action's result, which {@link WorkflowStep#keep} receives
 */
@SuppressWarnings("UnusedTypeParameter") // R ties a step's action to the result type of its keep function.
public final class WorkflowAction<R> {
    private final DeclaredAction action;

    WorkflowAction(DeclaredAction action) {
        this.action = action;
    }

    DeclaredAction action() {
        return action;
    }
}
