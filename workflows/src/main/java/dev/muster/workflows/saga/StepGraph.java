package dev.muster.workflows.saga;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The steps of a workflow in one release, in the order of their declaration, and the edges between them. Immutable. */
@Pure
public final class StepGraph {
    /** The target of an edge that completes the workflow. */
    public static final String END = "";

    private final List<StepPolicy> policies;
    private final List<String> names;
    private final Map<String, Integer> indexes = new HashMap<>();
    private final boolean isSequence;

    /** The choices and the steps with a condition, which a workflow may pass without acting. */
    private final Set<String> optionalSteps;

    public StepGraph(List<StepPolicy> policies) {
        this(policies, Set.of());
    }

    public StepGraph(List<StepPolicy> policies, Set<String> optionalSteps) {
        this.optionalSteps = optionalSteps;
        this.policies = List.copyOf(policies);
        this.names = policies.stream().map(StepPolicy::name).toList();
        this.isSequence = policies.stream().allMatch(policy -> policy.edges().equals(StepEdges.NONE));
        policies.forEach(policy -> indexes.put(policy.name(), indexes.size()));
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

    /** Returns whether all steps simply run in the order of their declaration. */
    boolean isSequence() {
        return isSequence;
    }

    /** Returns whether a choice or a signal has to select one of several next steps. */
    boolean isDecision(String step) {
        return !isSequence && targetsAfterSuccess(step).stream().distinct().count() > 1;
    }

    boolean isJump(String step) {
        return !successorOf(step).equals(declaredAfter(step));
    }

    /** Returns whether a step is part of a loop, so that it can succeed more than once in one run. */
    public boolean isRepeatable(String step) {
        return !isSequence
                && search(targetsAfterSuccess(step), this::allTargets).contains(step);
    }

    /** Returns whether a workflow can arrive at {@code target} after it leaves {@code from}, which may be missing. */
    public boolean canReach(String from, String target) {
        if (find(from) == null) {
            return true;
        }
        return isSequence
                ? indexOf(target) > indexOf(from)
                : search(allTargets(from), this::allTargets).contains(target);
    }

    /** Returns whether a workflow that starts now can arrive at a step. */
    boolean isReachable(String step) {
        return search(List.of(declaredAfter("")), this::allTargets).contains(step);
    }

    /** Returns whether an edge is on a cycle, and leads to its own step or to one that is declared earlier. */
    boolean closesLoop(String from, String to) {
        return indexOf(to) >= 0 && indexOf(to) <= indexOf(from) && canReach(to, from);
    }

    /** Returns the steps that are declared within an edge that closes a loop, and that lead to this edge. */
    Set<String> loopBody(String last, String first) {
        Set<String> body = search(List.of(last), step -> step.equals(first) ? List.of() : sourcesOf(step));
        body.removeIf(step -> indexOf(step) < indexOf(first) || indexOf(step) > indexOf(last));
        return body;
    }

    /** Returns the steps that successes lead to from a step, without closing a loop. */
    public Set<String> stepsAhead(String step) {
        return search(forwardTargets(step), this::forwardTargets);
    }

    /** Returns a step and the steps that lead to it without closing a loop. */
    Set<String> stepsBefore(String step) {
        return search(
                List.of(step),
                to -> sourcesOf(to).stream()
                        .filter(from -> !closesLoop(from, to))
                        .toList());
    }

    /** Returns a step and all steps that successes lead to from it, nearest first. */
    public List<String> successPathFrom(String step) {
        return isSequence && indexOf(step) >= 0
                ? List.copyOf(names.subList(indexOf(step), names.size()))
                : List.copyOf(search(List.of(step), this::targetsAfterSuccess));
    }

    /** Returns whether the end can follow a step without another action, given the steps that are passed over. */
    boolean canEndAfter(String step, Predicate<String> isPassedOver) {
        return search(
                        List.of(step),
                        from -> targetsAfterSuccess(from).stream()
                                .filter(isPassedOver.or(optionalSteps::contains))
                                .toList())
                .stream()
                .anyMatch(last -> targetsAfterSuccess(last).contains(END));
    }

    /** Returns whether a failure transition of a step can lead back to it. */
    public boolean isRetried(String step) {
        return search(targetsAfterFailure(step), this::allTargets).contains(step);
    }

    private Set<String> search(List<String> start, Function<String, List<String>> edges) {
        Deque<String> pending = new ArrayDeque<>(start);
        Set<String> visited = new LinkedHashSet<>();
        while (!pending.isEmpty()) {
            String step = pending.remove();
            if (indexOf(step) >= 0 && visited.add(step)) {
                pending.addAll(edges.apply(step));
            }
        }
        return visited;
    }

    private List<String> sourcesOf(String step) {
        return names.stream()
                .filter(source -> allTargets(source).contains(step))
                .toList();
    }

    private List<String> forwardTargets(String step) {
        List<String> targets = targetsAfterSuccess(step);
        targets.removeIf(target -> closesLoop(step, target));
        return targets;
    }

    /** Returns the steps that can directly follow a success; none if this release lacks the step. */
    public List<String> targetsAfterSuccess(String step) {
        StepPolicy policy = find(step);
        List<String> targets = new ArrayList<>();
        if (policy != null) {
            targets.addAll(policy.edges().choices());
            targets.add(successorOf(step));
        }
        return targets;
    }

    List<String> targetsAfterFailure(String step) {
        StepPolicy policy = find(step);
        return policy == null ? List.of() : List.copyOf(policy.edges().detours().values());
    }

    /** Returns the targets of all edges that leave a step. */
    public List<String> allTargets(String step) {
        List<String> targets = targetsAfterSuccess(step);
        targets.addAll(targetsAfterFailure(step));
        return targets;
    }

    private int indexOf(String step) {
        return indexes.getOrDefault(step, -1);
    }
}
