package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a {@link Route}. The component names are part of the storage format.
 *
 * @param visits the start, and then the steps that have not failed, in order and without earlier rounds of loops
 * @param current the current step as it was declared when the workflow reached it; null if that is unknown
 * @param ahead the steps that could follow its success at that time, without repeating a loop
 * @param target the step that was chosen to follow the current one; null if none has been
 * @param isTargetNamed whether an operator has chosen it
 * @param isWaiting whether the current step has begun to wait for a signal, so that its condition has held
 */
@Wire("Workflow.Route")
public record RouteState(
        List<Visit> visits,
        @Nullable Visit current,
        List<String> ahead,
        @Nullable String target,
        boolean isTargetNamed,
        boolean isWaiting) {
    static final RouteState UNKNOWN = new RouteState(List.of(), null, List.of(), null, false, false);

    /**
     * One step on the route.
     *
     * @param step empty for the start
     * @param next the step that followed it; null if that is unknown
     * @param isDecision whether {@code next} was one of several possible steps
     * @param isInLoop whether the step could succeed more than once
     */
    @Wire("Workflow.Visit")
    public record Visit(String step, @Nullable String next, boolean isDecision, boolean isInLoop) {}
}
