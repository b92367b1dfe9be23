package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a {@link Route}. The component names are part of the storage format.
 *
 * @param visits the start, and then the steps in order, without earlier rounds of loops and retries
 * @param current the current step as it was declared when the workflow reached it; null if that is unknown
 * @param prospects what each of its edges led to at that time
 * @param target the step that was chosen to follow the current one; null if none has been
 * @param isTargetNamed whether an operator has chosen it
 * @param isWaiting whether the current step has begun to wait for a signal, so that its condition has held
 * @param endedByDetour the visits of the round that the failure transition of the current step ends, if it is taken
 */
@Wire("Workflow.Route")
public record RouteState(
        List<Visit> visits,
        @Nullable Visit current,
        List<Prospect> prospects,
        @Nullable String target,
        boolean isTargetNamed,
        boolean isWaiting,
        List<Visit> endedByDetour) {
    static final RouteState UNKNOWN = new RouteState(List.of(), null, List.of(), null, false, false, List.of());

    /**
     * One step on the route.
     *
     * @param step empty for the start
     * @param next the step that followed it; null if that is unknown
     * @param isInLoop whether the step could succeed more than once
     * @param wasConditionFalse whether it was passed without running
     */
    @Wire("Workflow.Visit")
    public record Visit(String step, @Nullable String next, Exit exit, boolean isInLoop, boolean wasConditionFalse) {
        boolean isChosen() {
            return exit == Exit.DECISION || exit == Exit.FAILURE;
        }
    }

    /** The kind of edge by which a step is left. */
    @Wire("Workflow.Exit")
    public enum Exit {
        /** It leads to the step that is declared next. */
        IN_ORDER,
        JUMP,
        /** It is one of several that follow a success. */
        DECISION,
        FAILURE
    }
}
