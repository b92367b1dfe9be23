package dev.muster.sharding.saga;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The steps of a workflow in one release, in the order of their declaration, and the edges between them. Immutable. */
@Pure
public final class StepGraph {
    /** The target of an edge that completes the workflow. */
    public static final String END = "";

    private final List<StepPolicy> policies;

    public StepGraph(List<StepPolicy> policies) {
        this.policies = List.copyOf(policies);
    }

    public List<StepPolicy> policies() {
        return policies;
    }

    public @Nullable StepPolicy find(String step) {
        int index = indexOf(step);
        return index < 0 ? null : policies.get(index);
    }

    /** Returns the step that is declared after the given one, or the first step if this release lacks the given one. */
    public String declaredAfter(String step) {
        int index = indexOf(step) + 1;
        return index < policies.size() ? policies.get(index).name() : END;
    }

    /**
     * Returns the step at which the workflow continues after a success, unless a choice or a signal selects another.
     */
    public String successorOf(String step) {
        StepPolicy policy = find(step);
        String next = policy == null ? null : policy.edges().next();
        return next == null ? declaredAfter(step) : next;
    }

    /** Returns whether a step is part of a loop, so that it can succeed more than once in one run. */
    public boolean isRepeatable(String step) {
        StepPolicy policy = find(step);
        return policy != null && search(targetsAfterSuccess(policy), step);
    }

    /** Returns whether a workflow can arrive at {@code target} after it leaves {@code from}, which may be missing. */
    public boolean canReach(String from, String target) {
        StepPolicy policy = find(from);
        return policy == null || search(allTargets(policy), target);
    }

    private boolean search(List<String> start, String target) {
        Deque<String> pending = new ArrayDeque<>(start);
        Set<String> visited = new HashSet<>();
        while (!pending.isEmpty() && !visited.contains(target)) {
            StepPolicy policy = find(pending.remove());
            if (policy != null && visited.add(policy.name())) {
                pending.addAll(allTargets(policy));
            }
        }
        return visited.contains(target);
    }

    private List<String> targetsAfterSuccess(StepPolicy policy) {
        List<String> targets = new ArrayList<>(policy.edges().choices());
        targets.add(successorOf(policy.name()));
        return targets;
    }

    /** Returns the targets of all edges that leave a step. */
    public List<String> allTargets(StepPolicy policy) {
        List<String> targets = targetsAfterSuccess(policy);
        targets.addAll(policy.edges().detours().values());
        return targets;
    }

    private int indexOf(String step) {
        for (int index = 0; index < policies.size(); index++) {
            if (policies.get(index).name().equals(step)) {
                return index;
            }
        }
        return -1;
    }
}
