package dev.muster.sharding.workflow;

import dev.muster.sharding.saga.Decisions;
import dev.muster.sharding.saga.StepGraph;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The branches whose effect stands although their step has failed, because they have no compensation. If a failure
 * transition leads back to the step, they are left out.
 *
 * <p>In a loop, that must hold only for another try, and not for the next round. The round is over when the step
 * succeeds, or when the workflow rejoins the path that follows a success: at a step ahead, or at one that waits.
 */
final class StandingBranches<P> {
    /** Stands for a call, and for a function that has failed. */
    private static final String UNKNOWN_RECEIVER = "";

    private final WorkflowContext<P> context;
    private final Supplier<P> plan;
    private final SortedMap<String, SortedMap<String, String>> receiversByStep = new TreeMap<>();

    StandingBranches(WorkflowContext<P> context, Supplier<P> plan, Decisions stored) {
        this.context = context;
        this.plan = plan;
        stored.standingBranches().forEach((step, receivers) -> receiversByStep.put(step, new TreeMap<>(receivers)));
    }

    SortedMap<String, SortedMap<String, String>> toStored() {
        SortedMap<String, SortedMap<String, String>> stored = new TreeMap<>(receiversByStep);
        stored.values().removeIf(Map::isEmpty);
        return stored;
    }

    /** Records a completed branch, unless it is compensated or has no effect outside the workflow. */
    void record(String step, String key) {
        String receiver = context.definition().findBranch(step, key).hasCompensation() ? null : findReceiver(step, key);
        receiversByStep.computeIfAbsent(step, any -> new TreeMap<>()).compute(key, (any, earlier) -> receiver);
    }

    void clear(String step) {
        receiversByStep.remove(step);
    }

    /** Returns the branches that have to run. A request to another entity is another effect. */
    List<String> retainOutstanding(String step, List<String> keys) {
        SortedMap<String, String> standing = receiversByStep.get(step);
        if (standing == null) {
            return keys;
        }
        standing.keySet().retainAll(new HashSet<>(keys));
        standing.entrySet().removeIf(branch -> {
            String receiver = findReceiver(step, branch.getKey());
            return receiver != null
                    && !receiver.isEmpty()
                    && !branch.getValue().isEmpty()
                    && !receiver.equals(branch.getValue());
        });
        return keys.stream().filter(key -> !standing.containsKey(key)).toList();
    }

    /** Ends the rounds that are over because the workflow has reached a step. */
    void onStepReached(String reached, StepAction action) {
        StepGraph graph = context.definition().graph();
        boolean waits = action instanceof StepAction.Pause || action instanceof StepAction.AwaitSignal;
        receiversByStep
                .keySet()
                .removeIf(step -> !step.equals(reached)
                        && graph.isRepeatable(step)
                        && (graph.targetsAfterSuccess(step).contains(reached)
                                || (waits ? graph.stepsAfterSuccess(step) : graph.stepsAhead(step)).contains(reached)));
    }

    /** Returns null for a branch that pauses or does nothing. */
    private @Nullable String findReceiver(String step, String key) {
        StepDefinition<P, ?> branch = context.definition().findBranch(step, key);
        StepAction action = context.invoker().run(branch, () -> branch.runStepFunction(plan.get(), false));
        if (action instanceof StepAction.Ask ask) {
            return ask.to().type() + "|" + ask.to().id();
        }
        return action instanceof StepAction.Pause || action instanceof StepAction.Nothing ? null : UNKNOWN_RECEIVER;
    }
}
