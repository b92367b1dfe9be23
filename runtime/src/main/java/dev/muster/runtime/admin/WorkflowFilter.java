package dev.muster.runtime.admin;

import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** Selects workflows by phase and current step. A listing and the check before a change use the same filter. */
record WorkflowFilter(Set<Phase> phases, Optional<String> step) {
    /** Reads the optional parameters {@code phase}, which is a comma-separated list, and {@code step}. */
    static WorkflowFilter of(WebRequest request) {
        Set<Phase> phases = EnumSet.allOf(Phase.class);
        request.query("phase").ifPresent(names -> {
            phases.clear();
            Arrays.stream(names.split(",", -1)).map(WorkflowFilter::parsePhase).forEach(phases::add);
        });
        return new WorkflowFilter(
                phases, request.query("step").map(given -> QueryParameters.requireString(request, "step")));
    }

    boolean matches(WorkflowStatus status) {
        return phases.contains(status.phase())
                && step.map(status.step()::equals).orElse(true);
    }

    private static Phase parsePhase(String name) {
        return Arrays.stream(Phase.values())
                .filter(phase -> phase.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("phase must be one of "
                        + Arrays.stream(Phase.values())
                                .map(AdminViews::lowerCaseName)
                                .toList() + ", was [" + name + "]"));
    }
}
