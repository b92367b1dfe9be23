package dev.muster.sharding;

import dev.muster.sharding.workflow.StepAction;
import dev.muster.sharding.workflow.StepDefinition;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link Workflow}, as returned by {@link Workflow#step} and {@link Workflow#waitFor}. Its methods set
 * the step's options, and are meant to be chained in the workflow's constructor:
 *
 * <pre>{@code
 * step("charge", plan -> call(key -> payments.charge(key, plan.cents())))
 *         .keep(Plan::withReceipt)
 *         .undo(plan -> call(key -> payments.refund(key, plan.receipt())))
 *         .retry(5, Duration.ofSeconds(2))
 *         .within(Duration.ofHours(1));
 * }</pre>
 *
 * @param <P> the type of the workflow's plan
 * @param <R> the type of the step's result
 */
public final class WorkflowStep<P, R> {
    private static final Duration MAX_BACKOFF = Duration.ofMillis(Long.MAX_VALUE);

    private final String name;
    private final StepDefinition<P, R> definition;

    WorkflowStep(String name, @Nullable Class<?> signalType, Function<? super P, WorkflowAction<R>> action) {
        this.name = name;
        this.definition = new StepDefinition<>(name, signalType, plan -> unwrap("step", action.apply(plan)));
    }

    /**
     * Declares the step's compensation, which runs if the workflow is aborted after this step has completed. By default
     * a step has none, and is skipped during compensation.
     *
     * <p>If the compensation is rejected or fails, the workflow becomes stuck and retries it with backoff.
     *
     * @param compensation returns the action that reverses the step. Like a step function, it can run more than once
     *     and must have no side effects
     * @return this step
     */
    public WorkflowStep<P, R> undo(Function<? super P, ? extends WorkflowAction<?>> compensation) {
        definition.setCompensation(compensation == null ? null : plan -> unwrap("undo", compensation.apply(plan)));
        return this;
    }

    /**
     * Stores the step's result in the plan, for later steps and for compensations. By default the result is discarded.
     *
     * <pre>{@code
     * step("reserve", plan -> ask(Hall.class, plan.hall(), new Reserve())).keep(Plan::withSeat);
     * }</pre>
     *
     * <p>The function can run more than once, so it must have no side effects. If it throws, returns null or returns a
     * plan that cannot be stored, the workflow becomes stuck at this step and retries the function with the same
     * result.
     *
     * @param updatePlan returns the new plan, given the current plan and the entity's reply, the call's result or the
     *     signal
     * @return this step
     */
    public WorkflowStep<P, R> keep(BiFunction<? super P, ? super R, ? extends P> updatePlan) {
        definition.setKeepFunction(updatePlan);
        return this;
    }

    /**
     * Sets how a failed {@linkplain Workflow#call call} to an external service is retried. The default is 10 attempts
     * with a first backoff of 1 second.
     *
     * <p>When the attempts are used up, the workflow is aborted. Because a failed attempt may still have taken effect,
     * Muster keeps repeating the call with the same idempotency key until its outcome is known, and only then starts
     * the compensation.
     *
     * @param maxAttempts the number of attempts, including the first; at least 1
     * @param firstBackoff the wait after the first failure, at least 1 ms. It doubles with each further failure, up to
     *     one hour
     * @return this step
     * @throws IllegalArgumentException if an argument is out of range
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
     * Sets a deadline for the step. By default a step has none. If the step has not completed in time, the workflow is
     * aborted. If its message or call may have taken effect, the compensation starts only when the outcome is known.
     *
     * @param timeout the time allowed from when the workflow reaches the step; a duration that is too long to represent
     *     means no deadline
     * @return this step
     * @throws IllegalArgumentException if {@code timeout} is zero or negative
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
