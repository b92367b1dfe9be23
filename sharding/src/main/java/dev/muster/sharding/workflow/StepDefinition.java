package dev.muster.sharding.workflow;

import dev.muster.sharding.WorkflowStep;
import dev.muster.sharding.saga.StepRule;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The functions and options of one step. The workflow's constructor sets them through {@link WorkflowStep}, which validates them. */
public final class StepDefinition<P, R> {
    private final String name;
    /** The request that a {@code waitFor} step waits for; null for other steps. */
    private final @Nullable Class<?> signal;

    private final Function<P, StepAction> action;
    private @Nullable Function<P, StepAction> undo;
    private @Nullable BiFunction<? super P, ? super R, ? extends P> keep;
    private int attempts = 10;
    private Duration pause = Duration.ofSeconds(1);
    private @Nullable Duration within;

    public StepDefinition(String name, @Nullable Class<?> signal, Function<P, StepAction> action) {
        this.name = name;
        this.signal = signal;
        this.action = action;
    }

    public void setUndo(@Nullable Function<P, StepAction> undo) {
        this.undo = undo;
    }

    public void setKeep(BiFunction<? super P, ? super R, ? extends P> keep) {
        this.keep = keep;
    }

    public void setRetry(int attempts, Duration firstPause) {
        this.attempts = attempts;
        this.pause = firstPause;
    }

    public void setWithin(Duration within) {
        this.within = within;
    }

    String name() {
        return name;
    }

    @Nullable
    Class<?> signal() {
        return signal;
    }

    boolean keeps() {
        return keep != null;
    }

    StepRule rule() {
        return new StepRule(name, undo != null, attempts, pause.toMillis());
    }

    @Nullable
    Duration within() {
        return within;
    }

    StepAction act(P plan) {
        return action.apply(plan);
    }

    StepAction undo(P plan) {
        return undo == null ? new StepAction.Nothing() : undo.apply(plan);
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // the value is what the action declares: R, null only for Void
    P kept(P plan, @Nullable Object value) {
        if (keep == null) {
            return plan;
        }
        P next = keep.apply(plan, (R) value);
        if (next == null) {
            throw new IllegalStateException(
                    "the function of keep(...) for [" + name + "] must return the new plan, returned null");
        }
        return next;
    }
}
