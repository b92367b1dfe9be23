package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The steps that one edge of the current step led to when the workflow reached it. The component names are part of the
 * storage format.
 *
 * @param steps the steps that successes lead to from the target, without those that also come before the current step
 * @param orderHash the hash of all of them in order, which a loop keeps if a release only enters it at another step
 */
@Wire("Workflow.Prospect")
public record Prospect(String target, boolean isFailure, List<String> steps, int orderHash) {
    static List<Prospect> allOf(StepGraph graph, String step) {
        Set<String> earlier = graph.canReach(step, step) ? graph.stepsBefore(step) : Set.of();
        List<Prospect> prospects = new ArrayList<>();
        for (boolean isFailure : List.of(false, true)) {
            for (String target : new LinkedHashSet<>(targetsOf(graph, step, isFailure))) {
                List<String> steps = graph.successPathFrom(target);
                List<String> later = earlier.isEmpty()
                        ? steps
                        : steps.stream()
                                .filter(other -> !earlier.contains(other))
                                .toList();
                prospects.add(new Prospect(target, isFailure, later, steps.hashCode()));
            }
        }
        return prospects;
    }

    /**
     * Returns the steps that a release has moved before {@code step}, and that a workflow misses if it continues at
     * {@code next}. If this edge no longer exists, any other edge of its kind may have replaced it.
     */
    List<String> findMissed(StepGraph graph, String step, String next) {
        boolean isOtherEdge =
                !target.equals(next) && targetsOf(graph, step, isFailure).contains(target);
        if (isOtherEdge || graph.successPathFrom(next).hashCode() == orderHash) {
            return List.of();
        }
        Set<String> missed = graph.stepsBefore(step);
        if (!isFailure && graph.targetsAfterSuccess(target).contains(step)) {
            missed.add(target); // The two steps may have been swapped by their edges alone.
        }
        missed.remove(next);
        missed.removeAll(graph.stepsAhead(next));
        return steps.stream()
                .filter(other -> missed.contains(other) && graph.isReachable(other))
                .toList();
    }

    private static List<String> targetsOf(StepGraph graph, String step, boolean isFailure) {
        return isFailure ? graph.targetsAfterFailure(step) : graph.targetsAfterSuccess(step);
    }
}
