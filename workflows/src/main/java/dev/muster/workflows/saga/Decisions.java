package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * What an unfinished workflow has decided, so that neither a retry nor a release decides it differently. The component
 * names are part of the storage format.
 *
 * @param turn the turn in which this was stored. An earlier version of Muster may have copied this record unchanged,
 *     so it applies only while the workflow is in that turn
 * @param otherFailures the failures that were not attempts at a call, by the tag of the current step or branch
 * @param pinnedPlans the plans with which unfinished calls were first attempted, newest first
 * @param standingBranches by step and branch, true if its effect has outlasted a failure of the step, and false if
 *     it has only paused or done nothing
 * @param compensatedFailure the failure for which the current step is being compensated, if a request has replaced it
 * @param isSkipped whether an operator has skipped the current step or one of its branches
 */
@Wire("Workflow.Decisions")
public record Decisions(
        int turn,
        RouteState route,
        SortedMap<String, Integer> otherFailures,
        List<PinnedPlan> pinnedPlans,
        SortedMap<String, SortedMap<String, Boolean>> standingBranches,
        SagaHistory.@Nullable Failure compensatedFailure,
        boolean isSkipped) {
    static final Decisions UNKNOWN = new Decisions(
            0, RouteState.UNKNOWN, Collections.emptySortedMap(), List.of(), Collections.emptySortedMap(), null, false);

    public int otherFailuresOf(String tag) {
        return otherFailures.getOrDefault(tag, 0);
    }
}
