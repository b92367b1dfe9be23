package dev.muster.sharding;

import dev.muster.sharding.workflow.StepAction;
import dev.muster.sharding.workflow.StepDefinition;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link Workflow}, to be described further in the workflow's constructor.
 *
 * @param <P> the plan of the workflow
 * @param <R> what comes of the step
 */
public final class WorkflowStep<P, R> {
    private static final Duration MAX_BACKOFF = Duration.ofMillis(Long.MAX_VALUE);

    private final String name;
    private final StepDefinition<P, R> definition;

    WorkflowStep(String name, @Nullable Class<?> signalType, Function<? super P, WorkflowAction<R>> action) {
        this.name = name;
        this.definition = new StepDefinition<>(name, signalType, plan -> unwrap("step", action.apply(plan)));
    }

    /** Says what undoes the step, when a later one is refused. Steps without this are passed over then. */
    public WorkflowStep<P, R> undo(Function<? super P, ? extends WorkflowAction<?>> compensation) {
        definition.setCompensation(compensation == null ? null : plan -> unwrap("undo", compensation.apply(plan)));
        return this;
    }

    /**
     * Puts the result of the step into the plan, for later steps and for compensations. The function can run more than
     * once, so it must have no side effects. If it throws, returns null or returns a plan that cannot be stored, the
     * workflow is {@code STUCK} at this step and tries again with the same result.
     *
     * <pre>{@code
     * step("reserve", plan -> ask(Hall.class, plan.hall(), new Reserve())).keep(Plan::withSeat);
     * }</pre>
     *
     * @param updatePlan makes the new plan of the present one and the reply
     */
    public WorkflowStep<P, R> keep(BiFunction<? super P, ? super R, ? extends P> updatePlan) {
        definition.setKeepFunction(updatePlan);
        return this;
    }

    /**
     * Says how often an outside service is called before the workflow is undone. Default: 10 times, with pauses from 1 second on.
     *
     * @param maxAttempts at least 1
     * @param firstBackoff after the first failure; it doubles with each further one, up to an hour
     */
    public WorkflowStep<P, R> retry(int maxAttempts, Duration firstBackoff) {
        if (maxAttempts < 1 || firstBackoff.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException(
                    "the step [" + name + "] must be tried at least once, with a backoff of at least 1 ms, was retry("
                            + maxAttempts + ", " + firstBackoff + ")");
        }
        definition.setRetry(maxAttempts, firstBackoff.compareTo(MAX_BACKOFF) < 0 ? firstBackoff : MAX_BACKOFF);
        return this;
    }

    /**
     * Sets a deadline: if the step is not done by then, the workflow is undone. By default a step has no deadline.
     *
     * @param timeout must be positive; one that is too long to represent means never
     */
    public WorkflowStep<P, R> within(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException(
                    "the step [" + name + "] must have a positive timeout, was within(" + timeout + ")");
        }
        definition.setTimeout(timeout);
        return this;
    }

    StepDefinition<P, R> definition() {
        return definition;
    }

    private StepAction unwrap(String declaringMethod, @Nullable WorkflowAction<?> action) {
        if (action == null) {
            throw new IllegalStateException("the function of " + declaringMethod + "(...) for [" + name
                    + "] returned null; return nothing() if there is nothing to do");
        }
        return action.action();
    }
}
