package dev.muster.entityapi.spi;

import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.UndoContext;

/** Collects the options that apply to each item of a {@link ForEachStep}. */
public interface ItemOptions<P, I, R> {
    /** Returns the action that reverses one item. */
    interface Compensation<P, I> {
        DeclaredAction apply(P plan, I item, UndoContext context);
    }

    void setConcurrency(int limit);

    void setKeepFunction(ForEachStep.KeepFunction<P, I, R> function);

    void setCompensation(Compensation<P, I> function);
}
