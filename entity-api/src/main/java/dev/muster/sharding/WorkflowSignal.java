package dev.muster.sharding;

import dev.muster.entityapi.spi.SignalCase;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One of the signals of a {@link Workflow#waitForAny} step, as returned by {@link Workflow#signal}.
 *
 * @param <P> the type of the workflow's plan
 * @param <Q> the type of the signal
 */
public final class WorkflowSignal<P, Q> {
    private final Class<Q> type;
    private BiFunction<? super P, ? super Q, ? extends P> updatePlan = (plan, signal) -> plan;
    private @Nullable String target;

    WorkflowSignal(Class<Q> type) {
        this.type = type;
    }

    /**
     * Stores this signal in the plan if it arrives first. See {@link WorkflowStep#keep}.
     *
     * @return this signal
     */
    public WorkflowSignal<P, Q> keep(BiFunction<? super P, ? super Q, ? extends P> updatePlan) {
        this.updatePlan = Objects.requireNonNull(updatePlan, "the function of keep(...) must not be null");
        return this;
    }

    /**
     * Sets the step at which the workflow continues if this signal arrives first. The default is the successor of the
     * waiting step.
     *
     * @param step the name of a step, or {@link WorkflowStep#END}
     * @return this signal
     */
    public WorkflowSignal<P, Q> next(String step) {
        target = Objects.requireNonNull(step, "the target of next(...) must not be null");
        return this;
    }

    SignalCase<P> toCase() {
        return new SignalCase<>(type, (plan, signal) -> updatePlan.apply(plan, type.cast(signal)), target);
    }
}
