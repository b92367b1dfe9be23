package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The stored progress of a step with branches: a {@code parallel} step, a {@code forEach} step, or a step that runs a
 * child workflow, which has one branch with an empty key. The component names are part of the storage format.
 *
 * @param pass the pass of the step that started these branches
 * @param keys the names of the branches or the keys of the items, as of the start of the step
 * @param started how many of the keys have been started
 * @param active the branches that are running or being compensated
 * @param completed the branches that have taken effect and have not been compensated, in order
 * @param isIncomplete whether a branch has ended without effect
 */
@Wire("Workflow.FanOut")
public record FanOutState(
        int pass,
        List<String> keys,
        int started,
        List<ActiveBranch> active,
        List<CompletedBranch> completed,
        boolean isIncomplete) {
    /**
     * A branch in progress, which is a {@link Saga} of one step.
     *
     * @param index the position of its key
     * @param dueMillis the end of its pause, backoff or call timeout; {@link Long#MAX_VALUE} if it has none
     * @param childType the type of the child workflow that it has started; empty if there is none
     * @param isChildAborted whether the child has been asked to compensate before its result was stored
     */
    @Wire("Workflow.ActiveBranch")
    public record ActiveBranch(
            int index, SagaProgress progress, long dueMillis, String childType, boolean isChildAborted) {}

    /** A branch that has taken effect. The components are those of {@link ActiveBranch}. */
    @Wire("Workflow.CompletedBranch")
    public record CompletedBranch(int index, String childType) {}

    public FanOutState {
        keys = List.copyOf(keys);
        active = List.copyOf(active);
        completed = List.copyOf(completed);
    }

    public static FanOutState notStarted(int pass, List<String> keys) {
        return new FanOutState(pass, keys, 0, List.of(), List.of(), false);
    }

    /** Returns the types of the children that the step still needs, by the index of their branch. */
    public SortedMap<Integer, String> childTypes() {
        SortedMap<Integer, String> types = new TreeMap<>();
        active.stream()
                .filter(branch -> !branch.childType().isEmpty())
                .forEach(branch -> types.put(branch.index(), branch.childType()));
        completed.stream()
                .filter(branch -> !branch.childType().isEmpty())
                .forEach(branch -> types.put(branch.index(), branch.childType()));
        return types;
    }
}
