package dev.muster.sharding;

/**
 * The result of a finished {@link Workflow}, which is the reply to {@link Workflow#awaitResult}.
 *
 * @param status the final status, whose phase is {@code DONE} or {@code UNDONE}
 * @param plan the final plan, including the results that {@link WorkflowStep#keep} has added to it
 * @param <P> the type of the plan
 */
@Wire("Workflow.Result")
public record WorkflowResult<P>(WorkflowStatus status, P plan) {}
