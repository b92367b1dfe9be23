package dev.muster.entityapi.spi;

import dev.muster.sharding.RateLimit;
import dev.muster.sharding.UndoContext;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Collects the options of one step or branch. {@code WorkflowStep} documents them. */
public interface StepOptions<P, R> {
    /** The highest number of branches of one step that run at the same time. */
    int MAX_CONCURRENCY = 100;

    String name();

    void setCompensation(@Nullable BiFunction<P, UndoContext, DeclaredAction> compensation);

    void setKeepFunction(BiFunction<? super P, ? super R, ? extends P> keepFunction);

    void setCondition(Predicate<? super P> condition);

    void setRetry(int maxAttempts, Duration firstBackoff);

    /** Sets the rate limit of the step's call, or of its compensation. Returns false if that has one already. */
    boolean setLimit(RateLimit limit, boolean isForCompensation);

    void addNoEffectType(Class<? extends Throwable> type);

    void allowUndoOfUnknownOutcome();

    void setRepeatsOnRetry(boolean repeats);

    void setTimeout(Duration timeout);

    void setNext(String target);

    void setChoices(List<String> targets);

    void addDetour(UndoContext.Cause cause, String target);

    void setSignals(List<SignalCase<P>> cases);

    void setParallelBranches(Collection<StepOptions<P, ?>> declared);

    /** Gives the step one branch for each item, and returns the options of these branches. */
    <I, T> ItemOptions<P, I, T> setItemBranches(
            Function<? super P, ? extends Collection<? extends I>> items,
            Function<? super I, String> keyOf,
            BiFunction<P, I, DeclaredAction> action);
}
