package dev.muster.sharding;

import dev.muster.entityapi.spi.DeclaredAction;
import dev.muster.entityapi.spi.StepOptions;
import dev.muster.entityapi.spi.WorkflowSteps;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One step or branch of a {@link Workflow}, as returned by {@link Workflow#step} and its siblings. Its methods set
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
    /** The target of a transition that completes the workflow, as in {@code next(WorkflowStep.END)}. */
    public static final String END = "";

    private static final Duration MAX_BACKOFF = Duration.ofMillis(Long.MAX_VALUE);

    private final String name;
    private final StepOptions<P, R> definition;

    WorkflowStep(
            WorkflowSteps<P> steps,
            String name,
            WorkflowGraph.Kind kind,
            Function<? super P, WorkflowAction<R>> action) {
        this.name = name;
        this.definition = steps.newStep(name, kind, plan -> unwrap("step", action.apply(plan)));
    }

    /**
     * Declares the step's compensation, which runs if the workflow is aborted after this step has completed. By default
     * a step has none, and is skipped during compensation.
     *
     * <p>If the compensation is rejected or fails, the workflow becomes stuck and retries it with backoff. A step
     * that can complete more than once, because it is part of a loop, cannot have a compensation.
     *
     * @param compensation returns the action that reverses the step. Like a step function, it can run more than once
     *     and must have no side effects
     * @return this step
     */
    public WorkflowStep<P, R> undo(Function<? super P, ? extends WorkflowAction<?>> compensation) {
        definition.setCompensation(
                compensation == null ? null : (plan, context) -> unwrap("undo", compensation.apply(plan)));
        return this;
    }

    /**
     * Like {@link #undo}, for a compensation that depends on why it runs.
     *
     * <pre>{@code
     * .undoWith((plan, why) -> call(key -> payments.refund(key, why.originalKey(), why.reason())))
     * }</pre>
     *
     * @return this step
     */
    public WorkflowStep<P, R> undoWith(BiFunction<? super P, UndoContext, ? extends WorkflowAction<?>> compensation) {
        Objects.requireNonNull(compensation, "the function of undoWith(...) must not be null");
        definition.setCompensation((plan, context) -> unwrap("undo", compensation.apply(plan, context)));
        return this;
    }

    /**
     * Declares that the compensation is safe even if the step's call never arrived. When the step fails or the workflow
     * is aborted, Muster then runs the compensation at once, instead of repeating the call until its outcome is known.
     *
     * <p>The plan lacks the call's result in that case, and the call may still reach the service <em>after</em> the
     * compensation. The service must therefore remember the cancellation, for example by
     * {@link UndoContext#originalKey()}.
     *
     * @return this step
     */
    public WorkflowStep<P, R> undoEvenIfUnknown() {
        definition.allowUndoOfUnknownOutcome();
        return this;
    }

    /**
     * Declares that an attempt at the step's call had no effect if it fails with this exception, or with one that it
     * caused. This has the same effect as throwing {@link CallHadNoEffect}. Call it once for each type.
     *
     * <pre>{@code
     * .retry(5, Duration.ofSeconds(2)).noEffectOn(ConnectException.class)
     * }</pre>
     *
     * @return this step
     */
    public WorkflowStep<P, R> noEffectOn(Class<? extends Throwable> failureType) {
        definition.addNoEffectType(Objects.requireNonNull(failureType, "the type of noEffectOn(...) must not be null"));
        return this;
    }

    /**
     * Runs the step only if a condition holds when the workflow reaches it. Otherwise the workflow continues where it
     * would have after a success, and the step is never compensated. To retire a step, add {@code when(plan -> false)}
     * and leave its functions as they are, so that workflows that have started it can finish or compensate it.
     *
     * @param condition must have no side effects. If it throws, the workflow becomes stuck and tries again
     * @return this step
     */
    public WorkflowStep<P, R> when(Predicate<? super P> condition) {
        definition.setCondition(Objects.requireNonNull(condition, "the condition of when(...) must not be null"));
        return this;
    }

    /**
     * Sets the step that follows this one. The default is the step that is declared next. A jump back makes a loop, in
     * which each pass has its own idempotency keys. To decide by the plan, use {@link Workflow#choose}.
     *
     * @param target the name of a step, or {@link #END}; the node refuses to start if there is no such step
     * @return this step
     */
    public WorkflowStep<P, R> next(String target) {
        definition.setNext(Objects.requireNonNull(target, "the target of next(...) must not be null"));
        return this;
    }

    /**
     * Continues at another step, instead of aborting the workflow, if this step misses its {@linkplain #within
     * deadline}. A message or call that is under way is resolved first. If it turns out to have succeeded, the step
     * completes normally.
     *
     * @param target the name of a step, or {@link #END}
     * @return this step
     */
    public WorkflowStep<P, R> onTimeout(String target) {
        return addDetour(UndoContext.Cause.TIMED_OUT, target);
    }

    /**
     * Continues at another step, instead of aborting the workflow, if this step is rejected.
     *
     * @param target the name of a step, or {@link #END}
     * @return this step
     */
    public WorkflowStep<P, R> onRefused(String target) {
        return addDetour(UndoContext.Cause.REFUSED, target);
    }

    /**
     * Continues at another step, instead of aborting the workflow, if this step's call uses up its {@linkplain #retry
     * attempts}. An unknown outcome is resolved first, unless the step declares {@link #undoEvenIfUnknown}.
     *
     * @param target the name of a step, or {@link #END}
     * @return this step
     */
    public WorkflowStep<P, R> onRetriesExhausted(String target) {
        return addDetour(UndoContext.Cause.RETRIES_EXHAUSTED, target);
    }

    /**
     * Sets whether a branch that has succeeded and has no compensation runs again when a failure transition leads back
     * to its step. Call this on a branch, or on a {@link Workflow#parallel} step for all its branches. By default it is
     * left out, and the workflow is stuck if the way back may have changed its request or begun another round of a loop.
     *
     * <p>This also applies to a step or branch that returns a child with steps that have no compensation. If only a part
     * of that child's work stands, the workflow is stuck unless the child may repeat it.
     *
     * @param repeats true for a lookup that each try needs. False for an effect such as a payment, which is then left
     *     out until the step succeeds, even in the next round of a loop
     * @return this step
     */
    public WorkflowStep<P, R> repeatOnRetry(boolean repeats) {
        definition.setRepeatsOnRetry(repeats);
        return this;
    }

    private WorkflowStep<P, R> addDetour(UndoContext.Cause cause, String target) {
        definition.addDetour(cause, Objects.requireNonNull(target, "the target of a transition must not be null"));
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
     * the compensation. See {@link #noEffectOn}, {@link #undoEvenIfUnknown} and {@link #onRetriesExhausted} for the
     * alternatives.
     *
     * @param maxAttempts the number of attempts, including the first; at least 1
     * @param firstBackoff the wait after the first failure, at least 1 ms. It doubles with each further failure, up to
     *     30 minutes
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
     * Makes every attempt at the step's {@linkplain Workflow#call call} wait for its turn under a rate limit. By
     * default a step has none. Its compensation has its own; see {@link #limitUndo}.
     *
     * <pre>{@code
     * step("charge", plan -> call(key -> provider.charge(key, plan))).limit(RateLimit.perSecond("provider", 5));
     * }</pre>
     *
     * <p>The calls of the oldest workflow go first, with those of its children, as long as the queue is shorter than the
     * deadlines. Waiting holds no
     * thread, uses no attempt and does not count toward an attempt's timeout, but it does count toward
     * {@link #within}. A step function that returns {@code ask} or {@code child} makes a limited step stuck.
     *
     * @return this step
     * @throws IllegalStateException if the step has a limit already
     */
    public WorkflowStep<P, R> limit(RateLimit limit) {
        return setLimit("limit", limit, false);
    }

    /**
     * Like {@link #limit}, for the call of the step's {@linkplain #undo compensation}. Pass the step's own limit if
     * both calls count toward the same quota.
     *
     * @return this step
     * @throws IllegalStateException if the compensation has a limit already
     */
    public WorkflowStep<P, R> limitUndo(RateLimit limit) {
        return setLimit("limitUndo", limit, true);
    }

    private WorkflowStep<P, R> setLimit(String method, RateLimit limit, boolean isForCompensation) {
        Objects.requireNonNull(limit, () -> "the argument of " + method + "(...) must not be null");
        if (!definition.setLimit(limit, isForCompensation)) {
            throw new IllegalStateException(
                    "the step [" + name + "] has " + method + "(...) twice, but a call can have only one rate limit");
        }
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

    StepOptions<P, R> definition() {
        return definition;
    }

    DeclaredAction unwrap(String declaringMethod, @Nullable WorkflowAction<?> action) {
        if (action == null) {
            throw new IllegalStateException("the function of " + declaringMethod + "(...) for [" + name
                    + "] returned null; return nothing() if there is nothing to do");
        }
        return action.action();
    }
}
