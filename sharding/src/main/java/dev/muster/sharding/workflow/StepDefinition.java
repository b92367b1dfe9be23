package dev.muster.sharding.workflow;

import dev.muster.sharding.WorkflowStep;
import dev.muster.sharding.saga.StepPolicy;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The functions and options of one workflow step. The workflow's constructor sets them through {@link WorkflowStep},
 * which validates them.
 */
public final class StepDefinition<P, R> {
    private final String name;
    /** The request type that a {@code waitFor} step waits for; null for other steps. */
    private final @Nullable Class<?> signalType;

    private final Function<P, StepAction> stepFunction;
    private @Nullable Function<P, StepAction> compensation;
    private @Nullable BiFunction<? super P, ? super R, ? extends P> keepFunction;
    private int maxAttempts = 10;
    private Duration firstBackoff = Duration.ofSeconds(1);
    private @Nullable Duration timeout;

    public StepDefinition(String name, @Nullable Class<?> signalType, Function<P, StepAction> stepFunction) {
        this.name = name;
        this.signalType = signalType;
        this.stepFunction = stepFunction;
    }

    public void setCompensation(@Nullable Function<P, StepAction> compensation) {
        this.compensation = compensation;
    }

    public void setKeepFunction(BiFunction<? super P, ? super R, ? extends P> keepFunction) {
        this.keepFunction = keepFunction;
    }

    public void setRetry(int maxAttempts, Duration firstBackoff) {
        this.maxAttempts = maxAttempts;
        this.firstBackoff = firstBackoff;
    }

    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    String name() {
        return name;
    }

    @Nullable
    Class<?> signalType() {
        return signalType;
    }

    boolean hasKeepFunction() {
        return keepFunction != null;
    }

    StepPolicy toPolicy() {
        return new StepPolicy(name, compensation != null, maxAttempts, firstBackoff.toMillis());
    }

    @Nullable
    Duration timeout() {
        return timeout;
    }

    StepAction runStepFunction(P plan) {
        return stepFunction.apply(plan);
    }

    StepAction runCompensationFunction(P plan) {
        return compensation == null ? new StepAction.Nothing() : compensation.apply(plan);
    }

    // The result has the type R that the step's action declares, and is null only for Void.
    @SuppressWarnings({"unchecked", "NullAway"})
    P runKeepFunction(P plan, @Nullable Object result) {
        if (keepFunction == null) {
            return plan;
        }
        P newPlan = keepFunction.apply(plan, (R) result);
        if (newPlan == null) {
            throw new IllegalStateException(
                    "the function of keep(...) for [" + name + "] must return the new plan, returned null");
        }
        return newPlan;
    }
}
