package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.StepOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The named branches of a {@code parallel} step, which all run at once. */
record ParallelBranches<P>(List<StepDefinition<P, ?>> declared) implements Branches<P> {
    @Override
    public StepAction start(P plan) {
        return new StepAction.StartBranches(
                declared.stream().map(StepDefinition::name).toList());
    }

    @Override
    public @Nullable StepDefinition<P, ?> find(String key) {
        return declared.stream()
                .filter(branch -> branch.name().equals(key))
                .findFirst()
                .orElse(null);
    }

    @Override
    public int concurrency() {
        return StepOptions.MAX_CONCURRENCY;
    }

    @Override
    public boolean hasCompensation() {
        return declared.stream().anyMatch(StepDefinition::hasCompensation);
    }
}
