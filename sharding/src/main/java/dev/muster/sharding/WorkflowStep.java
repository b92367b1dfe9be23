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
    private static final Duration MAX_PAUSE = Duration.ofMillis(Long.MAX_VALUE);

    private final String name;
    private final StepDefinition<P, R> definition;

    WorkflowStep(String name, @Nullable Class<?> signal, Function<? super P, WorkflowAction<R>> action) {
        this.name = name;
        this.definition = new StepDefinition<>(name, signal, plan -> unwrap("step", action.apply(plan)));
    }

    /** Says what undoes the step, when a later one is refused. Steps without this are passed over then. */
    public WorkflowStep<P, R> undo(Function<? super P, ? extends WorkflowAction<?>> what) {
        definition.setUndo(what == null ? null : plan -> unwrap("undo", what.apply(plan)));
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
     * @param into makes the new plan of the present one and the reply
     */
    public WorkflowStep<P, R> keep(BiFunction<? super P, ? super R, ? extends P> into) {
        definition.setKeep(into);
        return this;
    }

    /**
     * Says how often an outside service is called before the workflow is undone. Default: 10 times, with pauses from 1 second on.
     *
     * @param times at least 1
     * @param firstPause after the first failure; it doubles with each further one, up to an hour
     */
    public WorkflowStep<P, R> retry(int times, Duration firstPause) {
        if (times < 1 || firstPause.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException("the step [" + name
                    + "] must be tried at least once, with pauses of at least 1 ms, was retry(" + times + ", "
                    + firstPause + ")");
        }
        definition.setRetry(times, firstPause.compareTo(MAX_PAUSE) < 0 ? firstPause : MAX_PAUSE);
        return this;
    }

    /**
     * Sets a deadline: if the step is not done by then, the workflow is undone. By default a step has no deadline.
     *
     * @param limit must be positive; one that is too long to represent means never
     */
    public WorkflowStep<P, R> within(Duration limit) {
        if (limit.isNegative() || limit.isZero()) {
            throw new IllegalArgumentException(
                    "the step [" + name + "] must have some time, was within(" + limit + ")");
        }
        definition.setWithin(limit);
        return this;
    }

    StepDefinition<P, R> definition() {
        return definition;
    }

    private StepAction unwrap(String method, @Nullable WorkflowAction<?> what) {
        if (what == null) {
            throw new IllegalStateException("the function of " + method + "(...) for [" + name
                    + "] returned null; where there is nothing to do, return nothing()");
        }
        return what.action();
    }
}
