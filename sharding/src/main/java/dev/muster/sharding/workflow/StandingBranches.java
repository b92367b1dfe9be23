package dev.muster.sharding.workflow;

import dev.muster.sharding.workflow.saga.Decisions;
import dev.muster.sharding.workflow.saga.StepGraph;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The branches whose effect stands although their step has failed, because they have no compensation. If a failure
 * transition leads back to the step, they are left out. That ends when the step succeeds.
 *
 * <p>Unless the application has declared {@code repeatOnRetry}, it also ends if the way back may have made a branch
 * into other work, as in the next round of a loop or after an amendment. Existing programs depend on such a branch
 * running again.
 */
final class StandingBranches<P> {
    private final WorkflowContext<P> context;
    private final SortedMap<String, SortedMap<String, Boolean>> byStep = new TreeMap<>();

    StandingBranches(WorkflowContext<P> context, Decisions stored) {
        this.context = context;
        stored.standingBranches().forEach((step, branches) -> byStep.put(step, new TreeMap<>(branches)));
    }

    SortedMap<String, SortedMap<String, Boolean>> toStored() {
        SortedMap<String, SortedMap<String, Boolean>> stored = new TreeMap<>(byStep);
        stored.values().removeIf(Map::isEmpty);
        return stored;
    }

    void onCompletedWithoutEffect(String step, String key) {
        branchesOf(step).put(key, false);
    }

    boolean hadNoEffect(String step, String key) {
        return Boolean.FALSE.equals(branchesOf(step).get(key));
    }

    /** Records a completed branch, unless it is compensated or has had no effect. */
    void record(String step, String key) {
        if (context.definition().findBranch(step, key).hasCompensation()) {
            branchesOf(step).remove(key);
        } else {
            branchesOf(step).putIfAbsent(key, true);
        }
    }

    void clear(String step) {
        byStep.remove(step);
    }

    /** Returns the steps with a branch that another try would leave out. */
    List<String> stepsWithEffects() {
        if (byStep.isEmpty()) {
            return List.of();
        }
        return byStep.keySet().stream()
                .filter(step -> branchesOf(step).entrySet().stream()
                        .anyMatch(branch ->
                                branch.getValue() && !Boolean.TRUE.equals(declaredRepeat(step, branch.getKey()))))
                .toList();
    }

    /** Returns the branches that have to run. */
    List<String> retainOutstanding(String step, List<String> keys) {
        SortedMap<String, Boolean> standing = branchesOf(step);
        standing.entrySet()
                .removeIf(branch -> !branch.getValue() || Boolean.TRUE.equals(declaredRepeat(step, branch.getKey())));
        return keys.stream().filter(key -> !standing.containsKey(key)).toList();
    }

    /** Returns how many branches of a step stand, but are not among the given ones. */
    long countOutside(String step, List<String> keys) {
        Set<String> others = new HashSet<>(branchesOf(step).keySet());
        keys.forEach(others::remove);
        return others.size();
    }

    /** Ends the rounds that are over because the workflow has reached a step. */
    void onStepReached(String reached, StepAction action) {
        StepGraph graph = context.definition().graph();
        boolean waits = action instanceof StepAction.Pause || action instanceof StepAction.AwaitSignal;
        byStep.forEach((step, branches) -> {
            if (step.equals(reached) || !graph.isRepeatable(step)) {
                return;
            }
            if (graph.targetsAfterSuccess(step).contains(reached)
                    || graph.stepsAhead(step).contains(reached)
                    || (waits && graph.successPathFrom(step).contains(reached))) {
                branches.keySet().removeIf(key -> declaredRepeat(step, key) == null);
            }
        });
    }

    /**
     * Forgets the branches whose request another step may have changed. The body of a call is not visible, so it counts
     * as unchanged only for the same items after a change without outside input, such as counting the tries.
     */
    void onPlanChanged(String changingStep, byte[] oldPlan, P newPlan, boolean hasOutsideInput) {
        byStep.forEach((step, branches) -> {
            if (!step.equals(changingStep)
                    && branches.keySet().stream().anyMatch(key -> declaredRepeat(step, key) == null)) {
                ContentComparison<P> change = new ContentComparison<>(
                        context.invoker().plans().decode(oldPlan),
                        newPlan,
                        context.invoker().plans().decode(oldPlan));
                context.behavior().runWithFrozenClock(() -> {
                    boolean keepsCalls = !hasOutsideInput && hasSameItems(step, change);
                    branches.keySet()
                            .removeIf(key ->
                                    declaredRepeat(step, key) == null && !isSameRequest(step, key, change, keepsCalls));
                });
            }
        });
    }

    private boolean isSameRequest(String step, String key, ContentComparison<P> change, boolean keepsCalls) {
        StepDefinition<P, ?> branch = context.definition().findBranch(step, key);
        try {
            return branch.runStepFunction(change.before(), false) instanceof StepAction.Ask
                    ? !change.isChanged(plan -> branch.runStepFunction(plan, false))
                    : keepsCalls;
        } catch (Throwable thrown) { // User code may throw anything, and the item may have left the plan.
            return keepsCalls;
        }
    }

    private boolean hasSameItems(String step, ContentComparison<P> change) {
        StepDefinition<P, ?> definition = context.definition().find(step);
        try {
            return definition == null
                    || (definition.branches() instanceof ItemBranches<P, ?, ?> items
                            && !change.isChanged(items::itemsByKey));
        } catch (Throwable thrown) { // The step reports this failure when it runs.
            return true;
        }
    }

    private @Nullable Boolean declaredRepeat(String step, String key) {
        StepDefinition<P, ?> definition = context.definition().find(step);
        Boolean own = context.definition().findBranch(step, key).repeatsOnRetry();
        return (own != null || definition == null) ? own : definition.repeatsOnRetry();
    }

    private SortedMap<String, Boolean> branchesOf(String step) {
        return byStep.computeIfAbsent(step, any -> new TreeMap<>());
    }
}
