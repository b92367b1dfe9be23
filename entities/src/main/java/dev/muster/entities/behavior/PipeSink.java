package dev.muster.entities.behavior;

import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The entity's end of one pipe. {@link #accept} must be called exactly once, from any thread, with the request to
 * handle.
 */
public interface PipeSink extends Consumer<Supplier<Object>> {
    /**
     * Runs work that may block, with the entity's logging and trace context. The work must not throw.
     *
     * @param pool the name of a separate pool of the entity type, or an empty string for its common one
     * @return an action that interrupts the work, or prevents it if it has not begun
     * @throws dev.muster.sharding.Overloaded if too many blocking calls are in progress
     */
    Runnable runBlocking(String pool, Runnable work);

    /**
     * Returns whether the instance that started the pipe has been passivated or has failed. Thread safe; the result may
     * be stale.
     */
    boolean isInstanceStopped();
}
