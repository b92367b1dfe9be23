package dev.muster.workflows.runner;

import dev.muster.workflows.saga.Decisions;
import dev.muster.workflows.saga.StepGraph;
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
 * <p>The way back may have made a branch into other work, as in the next round of a loop or after an amendment. Unless
 * the application has declared {@code repeatOnRetry}, such a branch is <em>in doubt</em>: running it could repeat an
 * effect, and leaving it out could omit one, so the step cannot start. It is stored as a branch without effect under a
 * prefixed key, which a release that does not know the prefix discards.
 *
 * <p>A child stands if it has completed and had nothing to compensate. One that has been undone, but whose steps without
 * a compensation have taken effect, is <em>partly done</em>, and is stored in the same way. It cannot be left out, so its
 * step starts again only with {@code repeatOnRetry(true)}.
 */
final class StandingBranches<P> {
    private static final String IN_DOUBT = "\0?";
    private static final String PARTLY_DONE = "\0!";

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

    void onCompensated(String step, String key) {
        branchesOf(step).remove(key);
    }

    void recordPartlyDone(String step, String key) {
        branchesOf(step).put(PARTLY_DONE + key, false);
    }

    /** Returns whether a failure transition may lead back to a branch that has not been declared to repeat. */
    boolean mayBeLeftOut(String step, String key) {
        return context.definition().find(step) != null
                && context.definition().graph().isRetried(step)
                && !Boolean.TRUE.equals(declaredRepeat(step, key));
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

    /** Throws {@link IllegalStateException} if one of the branches that a step is about to start is in doubt or partly done. */
    void requireNoneInDoubt(String step, List<String> keys) {
        for (String key : keys) {
            if (branchesOf(step).containsKey(IN_DOUBT + key) && declaredRepeat(step, key) == null) {
                throw new IllegalStateException("[" + StepRun.pathOf(step, key)
                        + "] has succeeded before its step failed, and may be other work by now."
                        + " Declare repeatOnRetry(false) to leave it out, or repeatOnRetry(true) to run it again");
            }
            if (branchesOf(step).containsKey(PARTLY_DONE + key) && !Boolean.TRUE.equals(declaredRepeat(step, key))) {
                throw new IllegalStateException("the child of [" + StepRun.pathOf(step, key)
                        + "] was undone, but its steps without undo(...) have taken effect, and a new child would repeat them."
                        + " Declare repeatOnRetry(true) if it may, or skip the step, or undo the workflow");
            }
        }
    }

    /** Returns the branches that have to run. */
    List<String> retainOutstanding(String step, List<String> keys) {
        SortedMap<String, Boolean> standing = branchesOf(step);
        for (String key : keys) {
            if (standing.remove(IN_DOUBT + key) != null) {
                standing.put(key, true);
            }
            standing.remove(PARTLY_DONE + key);
        }
        standing.entrySet()
                .removeIf(branch -> !hasPrefix(branch.getKey())
                        && (!branch.getValue() || Boolean.TRUE.equals(declaredRepeat(step, branch.getKey()))));
        return keys.stream().filter(key -> !standing.containsKey(key)).toList();
    }

    /** Returns how many branches of a step stand or are in doubt, but are not among the given ones. */
    long countOutside(String step, List<String> keys) {
        Set<String> others = new HashSet<>(branchesOf(step).keySet());
        for (String key : keys) {
            others.remove(key);
            others.remove(IN_DOUBT + key);
            others.remove(PARTLY_DONE + key);
        }
        return others.size();
    }

    private List<String> undeclaredKeys(String step) {
        return branchesOf(step).keySet().stream()
                .filter(key -> !hasPrefix(key) && declaredRepeat(step, key) == null)
                .toList();
    }

    private static boolean hasPrefix(String key) {
        return key.startsWith(IN_DOUBT) || key.startsWith(PARTLY_DONE);
    }

    private void putInDoubt(String step, String key) {
        if (Boolean.TRUE.equals(branchesOf(step).remove(key))) {
            branchesOf(step).put(IN_DOUBT + key, false);
        }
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
                undeclaredKeys(step).forEach(key -> putInDoubt(step, key));
            }
        });
    }

    /**
     * Doubts the branches whose request another step may have changed. The body of a call is not visible, so it counts
     * as unchanged only for the same items after a change without outside input, such as counting the tries.
     */
    void onPlanChanged(String changingStep, byte[] oldPlan, P newPlan, boolean hasOutsideInput) {
        byStep.forEach((step, branches) -> {
            if (!step.equals(changingStep) && !undeclaredKeys(step).isEmpty()) {
                ContentComparison<P> change = new ContentComparison<>(
                        context.invoker().plans().decode(oldPlan),
                        newPlan,
                        context.invoker().plans().decode(oldPlan));
                context.behavior().runWithFrozenClock(() -> {
                    boolean keepsCalls = !hasOutsideInput && hasSameItems(step, change);
                    undeclaredKeys(step).stream()
                            .filter(key -> !isSameRequest(step, key, change, keepsCalls))
                            .forEach(key -> putInDoubt(step, key));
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
