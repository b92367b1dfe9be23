package dev.muster.sharding;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.muster.entityapi.spi.Redaction;
import java.time.Instant;
import java.util.List;

/**
 * What a {@link Workflow} is doing and has done recently, which is the reply to {@link Workflow#describeRun}. It
 * contains neither the plan nor signals.
 *
 * @param status the current status
 * @param waitingFor a description of what has to happen next; empty before the start and after the end
 * @param completedSteps the steps that have completed and have not been compensated, in order
 * @param pass 1 unless a loop has entered the current step again
 * @param branchCount the number of branches or items of the current step; 0 if it has none
 * @param completedBranchCount how many of these have taken effect and have not been compensated
 * @param branches the branches that are running or being compensated
 * @param parentType the type of the parent; empty unless the workflow is a child
 * @param parentId the id of the parent; empty unless the workflow is a child
 * @param history the latest 20 events, oldest first
 */
@Wire("Workflow.Details")
public record WorkflowDetails(
        WorkflowStatus status,
        String waitingFor,
        List<String> completedSteps,
        int pass,
        int branchCount,
        int completedBranchCount,
        List<Branch> branches,
        String parentType,
        String parentId,
        List<Event> history) {
    /**
     * One branch or item in progress.
     *
     * @param status its status. The step is the branch's path, such as {@code ship/17}, which {@link Workflow#skip}
     *     accepts
     * @param childType the type of the child workflow that it runs; empty if there is none
     * @param childId the id of that child; empty if there is none
     */
    @Wire("Workflow.BranchDetails")
    public record Branch(WorkflowStatus status, String childType, String childId) {}

    /**
     * One event in the life of a workflow.
     *
     * @param at when it last happened
     * @param step the step at which it happened; empty for the start and the end
     * @param text a description for people, which may change between versions of Muster. Its JSON omits the reason of a failure
     * @param times how often it happened in a row
     */
    @Wire("Workflow.Event")
    public record Event(Instant at, String step, String text, int times) {
        /** Omits the reason of a failure, which may quote an exception. */
        @Override
        public final String toString() {
            return "Event[at=" + at + ", step=" + step + ", text=" + Redaction.toVisibleText(text) + ", times=" + times
                    + "]";
        }

        /** An application's own Jackson mapper writes this instead. */
        @JsonValue
        Visible toVisible() {
            return new Visible(at, step, Redaction.toVisibleText(text), times);
        }

        record Visible(Instant at, String step, String text, int times) {}
    }
}
