package dev.muster.entities.foundation.threads;

import org.jspecify.annotations.Nullable;

/** The entity whose code a thread is running. Thread safe; results may be stale. */
public interface RunningEntity {
    String entityType();

    String entityId();

    /** Returns the type and the id, for log messages. */
    String label();

    /** Returns the class of the request being handled, or null during activation, recovery and passivation. */
    @Nullable
    Class<?> currentRequest();

    /** Returns whether the calling thread is in the entity's own code, and not in the callback of one of its replies. */
    default boolean isInUserCode() {
        return false;
    }

    /** Is called before the entity's thread blocks for the reply of another entity. */
    default void onWaitFor(String otherType, String otherId) {}

    /** Is called when the entity's code sends a request that does not wait for the code to succeed. */
    default void onRequestSent() {}
}
