package dev.muster.workflows.saga;

import dev.muster.sharding.UndoContext;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The steps at which a workflow can continue after one step. Each is a step's name or {@link StepGraph#END}.
 *
 * @param next the step after a success; null for the one that is declared next
 * @param choices further steps after a success, among which a choice or a signal decides
 * @param detours the step for each kind of failure that does not abort the workflow
 */
public record StepEdges(@Nullable String next, List<String> choices, Map<UndoContext.Cause, String> detours) {
    public static final StepEdges NONE = new StepEdges(null, List.of(), Map.of());
}
