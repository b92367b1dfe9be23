package dev.muster.sharding;

import dev.muster.entityapi.spi.ItemOptions;
import dev.muster.entityapi.spi.StepOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * A step that runs an action for each item of a collection, as returned by {@link Workflow#forEach}.
 *
 * <pre>{@code
 * forEach("reserve", Plan::lines, Line::sku, (plan, line) -> ask(Stock.class, line.sku(), new Reserve(line.count())))
 *         .concurrency(20)
 *         .keep((plan, line, shelf) -> plan.withShelf(line.sku(), shelf))
 *         .undo((plan, line) -> ask(Stock.class, line.sku(), new Release(line.count())));
 * }</pre>
 *
 * @param <P> the type of the workflow's plan
 * @param <I> the type of an item
 * @param <R> the type of one item's result
 */
public final class ForEachStep<P, I, R> {
    private final WorkflowStep<P, Void> step;
    private final ItemOptions<P, I, R> items;

    /**
     * Stores the result of one item in the plan.
     *
     * @param <P> the type of the plan
     * @param <I> the type of an item
     * @param <R> the type of one item's result
     */
    @FunctionalInterface
    public interface KeepFunction<P, I, R> {
        /** Returns the new plan, which must still contain all items. */
        P apply(P plan, I item, R result);
    }

    /**
     * Compensates one item.
     *
     * @param <P> the type of the plan
     * @param <I> the type of an item
     */
    @FunctionalInterface
    public interface UndoFunction<P, I> {
        /** Returns the action that reverses the item's effect. */
        WorkflowAction<?> apply(P plan, I item, UndoContext context);
    }

    ForEachStep(WorkflowStep<P, Void> step, ItemOptions<P, I, R> items) {
        this.step = step;
        this.items = items;
    }

    /**
     * Sets how many items run, or are compensated, at the same time. The default is 10.
     *
     * @param limit from 1 to 100
     * @return this step
     * @throws IllegalArgumentException if the limit is out of range
     */
    public ForEachStep<P, I, R> concurrency(int limit) {
        if (limit < 1 || limit > StepOptions.MAX_CONCURRENCY) {
            throw new IllegalArgumentException(
                    "the concurrency of the step [" + step.definition().name() + "] must be from 1 to "
                            + StepOptions.MAX_CONCURRENCY + ", was " + limit);
        }
        items.setConcurrency(limit);
        return this;
    }

    /**
     * Stores each item's result in the plan, in the order in which the results arrive. See {@link WorkflowStep#keep}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> keep(KeepFunction<P, I, R> updatePlan) {
        items.setKeepFunction(Objects.requireNonNull(updatePlan, "the function of keep(...) must not be null"));
        return this;
    }

    /**
     * Declares the compensation of an item. It runs for each item that has succeeded, if another item or a later step
     * fails. See {@link WorkflowStep#undo}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> undo(BiFunction<? super P, ? super I, ? extends WorkflowAction<?>> compensation) {
        Objects.requireNonNull(compensation, "the function of undo(...) must not be null");
        return undoWith((plan, item, context) -> compensation.apply(plan, item));
    }

    /**
     * Like {@link #undo}, for a compensation that depends on why it runs.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> undoWith(UndoFunction<P, I> compensation) {
        Objects.requireNonNull(compensation, "the function of undoWith(...) must not be null");
        items.setCompensation((plan, item, context) -> step.unwrap("undo", compensation.apply(plan, item, context)));
        return this;
    }

    /**
     * Sets how the call of each item is retried. See {@link WorkflowStep#retry}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> retry(int maxAttempts, Duration firstBackoff) {
        step.retry(maxAttempts, firstBackoff);
        return this;
    }

    /**
     * Makes the call of each item wait for its turn under a rate limit. See {@link WorkflowStep#limit}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> limit(RateLimit limit) {
        step.limit(limit);
        return this;
    }

    /**
     * Makes the compensation of each item wait for its turn under a rate limit. See {@link WorkflowStep#limitUndo}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> limitUndo(RateLimit limit) {
        step.limitUndo(limit);
        return this;
    }

    /**
     * Declares a failure that proves that an item's call had no effect. See {@link WorkflowStep#noEffectOn}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> noEffectOn(Class<? extends Throwable> failureType) {
        step.noEffectOn(failureType);
        return this;
    }

    /**
     * Declares that an item's compensation is safe even if its call never arrived. See
     * {@link WorkflowStep#undoEvenIfUnknown}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> undoEvenIfUnknown() {
        step.undoEvenIfUnknown();
        return this;
    }

    /**
     * Runs the whole step only if a condition holds. See {@link WorkflowStep#when}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> when(Predicate<? super P> condition) {
        step.when(condition);
        return this;
    }

    /**
     * Sets a deadline for all items together. See {@link WorkflowStep#within}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> within(Duration timeout) {
        step.within(timeout);
        return this;
    }

    /**
     * Sets the step that follows once all items have succeeded. See {@link WorkflowStep#next}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> next(String target) {
        step.next(target);
        return this;
    }

    /**
     * Sets the step that follows a missed deadline, once the items are compensated. See {@link WorkflowStep#onTimeout}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> onTimeout(String target) {
        step.onTimeout(target);
        return this;
    }

    /**
     * Sets the step that follows a refused item, once the others are compensated. See {@link WorkflowStep#onRefused}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> onRefused(String target) {
        step.onRefused(target);
        return this;
    }

    /**
     * Sets the step that follows an item's last attempt, once the others are compensated. See
     * {@link WorkflowStep#onRetriesExhausted}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> onRetriesExhausted(String target) {
        step.onRetriesExhausted(target);
        return this;
    }

    /**
     * Sets whether an item that has succeeded and has no compensation runs again when a failure transition leads back
     * to this step. See {@link WorkflowStep#repeatOnRetry}.
     *
     * @return this step
     */
    public ForEachStep<P, I, R> repeatOnRetry(boolean repeats) {
        step.repeatOnRetry(repeats);
        return this;
    }
}
