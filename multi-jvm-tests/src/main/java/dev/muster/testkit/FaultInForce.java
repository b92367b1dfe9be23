package dev.muster.testkit;

import dev.muster.faults.Effect;
import dev.muster.faults.FaultPlan;

/**
 * A handle to an active fault. End the fault with {@link #heal} or try-with-resources; all faults also end with the
 * test. This class is thread safe.
 */
public final class FaultInForce implements AutoCloseable {
    private final Effect effect;
    private final Runnable healAction;
    /** Written under the lock but read without it, because the reader may hold a lock that {@link #heal} needs. */
    private volatile boolean isInForce = true;

    FaultInForce(Effect effect, Runnable healAction) {
        this.effect = effect;
        this.healAction = healAction;
    }

    /** Returns the effect of this fault. */
    public Effect effect() {
        return effect;
    }

    /**
     * Ends this fault and returns once it has been removed. Other faults on the same links remain active. Does nothing
     * if the fault has already ended.
     */
    public synchronized void heal() {
        if (isInForce) {
            isInForce = false;
            healAction.run();
        }
    }

    /** Returns whether this fault is still active. */
    public boolean isInForce() {
        return isInForce;
    }

    /** Same as {@link #heal}. */
    @Override
    public void close() {
        heal();
    }

    /** Returns the fault in the syntax of a {@link FaultPlan}, such as {@code partition n1|n2,n3}. */
    @Override
    public String toString() {
        return effect.toString();
    }
}
