package dev.muster.entities.foundation.threads;

import org.jspecify.annotations.Nullable;

/**
 * An entity whose work runs on other threads and must not overlap with the work of its next instance. The methods are
 * called between requests, on the entity's thread, and must neither block nor throw.
 */
public interface Drainable {
    /**
     * Starts no further work, because the entity's shard is moving. Called repeatedly until it returns true or the stop
     * deadline of the entity type has passed. The entity keeps receiving its pipes and timers in the meantime.
     *
     * @return whether no work is in progress
     */
    boolean drain();

    /** Returns a request that the entity has to handle before it moves, or null. Called before each {@link #drain}. */
    default @Nullable Object takeFinalRequest() {
        return null;
    }

    /** Called when the instance has ended for any reason. Unlike {@code onPassivate}, that includes failures. */
    void onStopped();
}
