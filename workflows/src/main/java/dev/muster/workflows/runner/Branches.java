package dev.muster.workflows.runner;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The declaration of the branches of a {@code parallel} or {@code forEach} step. */
interface Branches<P> {
    /** Returns the action that starts the branches, or a refusal if the plan's items are invalid. May run user code. */
    StepAction start(P plan);

    /** Returns the definition of a branch, or null if this release has no such branch. */
    @Nullable
    StepDefinition<P, ?> find(String key);

    /** Returns the branches that are known without a plan. */
    List<StepDefinition<P, ?>> declared();

    int concurrency();

    boolean hasCompensation();
}
